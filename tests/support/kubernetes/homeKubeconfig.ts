import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { ControlPlane } from './controlPlane'

/** Gives a user the control plane's context in ~/.kube/config, under a name like those that kubeadm writes. */
export async function writeHomeKubeconfig(plane: Pick<ControlPlane, 'kubectl'>, home: string): Promise<string> {
  const config = JSON.parse(await plane.kubectl(['config', 'view', '--flatten', '--output=json']))
  const context = 'kubernetes-admin@shop'
  config.contexts[0].name = config['current-context'] = context
  mkdirSync(path.join(home, '.kube'), { recursive: true })
  writeFileSync(path.join(home, '.kube/config'), JSON.stringify(config))
  return context
}
