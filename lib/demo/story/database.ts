import { podTemplate } from '../controllers/podTemplates'
import type { World } from '../controllers/world'
import { annotationsOf, helm, runHelm } from './helm'
import { imageOf } from './names'
import { nextVersion } from './nextVersion'

/** The shop's database, which is a Helm release. */

const release = { name: 'postgres', namespace: 'data' }
const { name, namespace } = release

export function installDatabase(world: World): void {
  runHelm(world, release, () => createObjects(world))
}

function createObjects(world: World): void {
  const labels = { app: 'postgres' }
  const metadata = {
    name: 'postgres',
    namespace,
    labels: { ...labels, 'app.kubernetes.io/managed-by': 'Helm' },
    annotations: annotationsOf(release),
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
        template: podTemplate({ labels, image: imageOf('postgres', '16.4'), port: 5432 }),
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
  runHelm(world, release, () =>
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
