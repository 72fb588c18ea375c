import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { onTestFinished } from 'vitest'
import type { SkippingClock } from '../../acceptance/soak/skippingClock'
import type { ControlPlane } from '../../support/kubernetes/controlPlane'
import { documentedAccount } from '../../support/kubernetes/documentedAccount'
import { startProduct } from '../../support/product/product'
import { startVpn } from './vpn'

const signInMs = 6 * 3_600_000

/** Runs the built product with the manual's permissions, a sign-in plugin and a VPN. */
export async function startLaptop(plane: ControlPlane, clock: SkippingClock, alerts: object) {
  const file = (name: string) => path.join(plane.etcd.folder, name)
  const kubeconfig = JSON.parse(readFileSync(await documentedAccount(plane), 'utf8'))
  const { token } = kubeconfig.users[0].user
  const apiVersion = 'client.authentication.k8s.io/v1'
  const args = ['-c', `echo >> '${file('plugin-runs')}'; cat '${file('credential')}'`]
  kubeconfig.users[0].user = { exec: { apiVersion, command: 'sh', args, interactiveMode: 'Never' } }

  function signIn() {
    const status = { token, expirationTimestamp: new Date(clock.nowMs() + signInMs).toISOString() }
    writeFileSync(file('credential'), JSON.stringify({ apiVersion, kind: 'ExecCredential', status }))
  }
  async function openPort() {
    const vpn = await startVpn(plane, clock)
    kubeconfig.clusters[0].cluster.server = vpn.address
    writeFileSync(file('laptop'), JSON.stringify(kubeconfig))
    return vpn
  }

  signIn()
  const vpn = await openPort()
  const clusters = [{ name: 'harbor', kubernetes: { kubeconfig: file('laptop') } }]
  writeFileSync(file('etcdscope.yaml'), JSON.stringify({ clusters, alerts }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: file('etcdscope.yaml'), ...clock.env }, { ownGroup: true })
  const signal = (name: NodeJS.Signals) => {
    const pid = product.serverPid()
    if (pid !== undefined) process.kill(-pid, name)
  }
  onTestFinished(() => {
    signal('SIGCONT')
    return product.dispose()
  })
  return {
    product,
    vpn,
    openPort,
    signIn,
    signOut: () => rmSync(file('credential')),
    pluginRuns: () => readFileSync(file('plugin-runs')).length,
    freeze: () => signal('SIGSTOP'),
    thaw: () => signal('SIGCONT'),
    async get(route: string) {
      // A kept connection can time out while the product is frozen.
      const response = await fetch(`${product.address}/api/v1/${route}`, { headers: { connection: 'close' } })
      return response.json()
    },
  }
}
