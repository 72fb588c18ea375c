import type { World } from '../controllers/world'
import type { Secret } from '../kube/objects'

export const helm = { manager: 'helm' }

export interface Release {
  readonly name: string
  readonly namespace: string
}

export const annotationsOf = ({ name, namespace }: Release) => ({
  'meta.helm.sh/release-name': name,
  'meta.helm.sh/release-namespace': namespace,
})

/** Helm stores each revision of a release in a Secret, whose status label changes when the objects are applied. */
export function runHelm({ objects }: World, { name, namespace }: Release, apply: () => void): void {
  const setStatus = (secret: Secret, status: string) =>
    objects.update<'Secret'>(secret, helm, (draft) => {
      draft.metadata.labels = { ...draft.metadata.labels, status }
    })
  const earlier = objects.list('Secret', namespace).filter(({ metadata }) => metadata.labels?.owner === 'helm')
  const version = String(earlier.length + 1)
  const labels = { name, owner: 'helm', status: version === '1' ? 'pending-install' : 'pending-upgrade', version }
  const metadata = { name: `sh.helm.release.v1.${name}.v${version}`, namespace, labels }
  const data = { release: Buffer.from(`demo-release-${version}`).toString('base64') }
  const secret = objects.create('Secret', { metadata, type: 'helm.sh/release.v1', data }, helm)
  apply()
  for (const one of earlier) setStatus(one, 'superseded')
  setStatus(secret, 'deployed')
}
