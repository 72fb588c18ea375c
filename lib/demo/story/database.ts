import { podTemplate } from '../controllers/podTemplates'
import type { World } from '../controllers/world'
import type { Secret } from '../kube/objects'
import { nextVersion } from './nextVersion'

/** The shop's database, which is a Helm release. */

const helm = { manager: 'helm' }
const [name, namespace] = ['postgres', 'data']
const annotations = { 'meta.helm.sh/release-name': name, 'meta.helm.sh/release-namespace': namespace }

export function installDatabase(world: World): void {
  runHelm(world, () => createObjects(world))
}

function createObjects(world: World): void {
  const labels = { app: 'postgres' }
  const metadata = {
    name: 'postgres',
    namespace,
    labels: { ...labels, 'app.kubernetes.io/managed-by': 'Helm' },
    annotations,
  }
  world.objects.create(
    'Service',
    {
      metadata,
      spec: {
        type: 'ClusterIP',
        clusterIP: 'None',
        clusterIPs: ['None'],
        selector: labels,
        ports: [{ name: 'sql', protocol: 'TCP', port: 5432, targetPort: 5432 }],
        sessionAffinity: 'None',
      },
      status: { loadBalancer: {} },
    },
    helm,
  )
  world.objects.create(
    'StatefulSet',
    {
      metadata,
      spec: {
        replicas: 3,
        serviceName: 'postgres',
        selector: { matchLabels: labels },
        template: podTemplate({ labels, image: `registry.example.com/data/postgres:16.4`, port: 5432 }),
        podManagementPolicy: 'OrderedReady',
        updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
        revisionHistoryLimit: 10,
      },
      status: { replicas: 0 },
    },
    helm,
  )
}

export function upgradePostgresRelease(world: World): void {
  const database = world.objects.get('StatefulSet', namespace, name)
  if (database === null) return
  runHelm(world, () =>
    world.objects.update<'StatefulSet'>(database, helm, (draft) => {
      const container = draft.spec.template.spec.containers[0]
      if (container !== undefined) container.image = nextVersion(container.image)
    }),
  )
}

/** Helm's upgrades do not touch this field, so the edit stays in effect as drift. */
export function pinDatabaseSessions({ objects }: World): void {
  const service = objects.get('Service', namespace, name)
  if (service === null) return
  objects.update<'Service'>(service, { manager: 'kubectl-edit' }, (draft) => {
    draft.spec.sessionAffinity = 'ClientIP'
  })
}

/** Helm stores each revision of a release in a Secret, whose status label changes when the objects are applied. */
function runHelm({ objects }: World, apply: () => void): void {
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
