import { podTemplate } from '../controllers/podTemplates'
import type { World } from '../controllers/world'
import { annotationsOf, helm, type Release, runHelm } from './helm'
import { createNamespace } from './initialWorld'
import { imageOf } from './names'

/** A Helm chart of 14 objects, which is installed in two namespaces. Staging is one version ahead. */

export const staging: Release = { name: 'recommendations', namespace: 'product-recommendations-staging' }
export const production: Release = { name: 'recommendations', namespace: 'product-recommendations-production' }

const components = ['recommendations-api', 'recommendations-ranker']
const port = 8080

const chartLabels = (version: string) => ({
  'app.kubernetes.io/managed-by': 'Helm',
  'app.kubernetes.io/version': version,
  'helm.sh/chart': `recommendations-${version}`,
})

export function installRecommendations(world: World, release: Release, version: string): void {
  const { objects, random } = world
  const { namespace } = release
  const metadataOf = (name: string) => ({
    name,
    namespace,
    labels: { app: name, ...chartLabels(version) },
    annotations: annotationsOf(release),
  })
  createNamespace(world, namespace)
  runHelm(world, release, () => {
    for (const name of components) {
      const labels = { app: name }
      const clusterIP = `10.96.${random.integer(16, 31)}.${random.integer(2, 250)}`
      const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get', 'watch'] }]
      const subjects = [{ kind: 'ServiceAccount', name, namespace }]
      const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name }
      const configMap = `${name}-config`
      objects.create('ServiceAccount', { metadata: metadataOf(name) }, helm)
      objects.create('ConfigMap', { metadata: metadataOf(configMap), data: { MAX_RESULTS: '12' } }, helm)
      objects.create('ConfigMap', { metadata: metadataOf(`${name}-dashboard`), data: { REFRESH: '30s' } }, helm)
      objects.create('Role', { metadata: metadataOf(name), rules }, helm)
      objects.create('RoleBinding', { metadata: metadataOf(name), subjects, roleRef }, helm)
      objects.create(
        'Service',
        {
          metadata: metadataOf(name),
          spec: {
            type: 'ClusterIP',
            clusterIP,
            clusterIPs: [clusterIP],
            selector: labels,
            ports: [{ name: 'http', protocol: 'TCP', port: 80, targetPort: port }],
            sessionAffinity: 'None',
          },
          status: { loadBalancer: {} },
        },
        helm,
      )
      objects.create(
        'Deployment',
        {
          metadata: metadataOf(name),
          spec: {
            replicas: 1,
            selector: { matchLabels: labels },
            template: podTemplate({ labels, image: imageOf(name, version), port, configMap, serviceAccount: name }),
            strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' } },
            revisionHistoryLimit: 4,
            progressDeadlineSeconds: 60,
          },
          status: {},
        },
        helm,
      )
    }
  })
}

/** Changes the chart label of every object, and the image of each Deployment. */
export function upgradeRecommendations(world: World, release: Release, version: string): void {
  const { objects } = world
  runHelm(world, release, () => {
    for (const kind of ['ServiceAccount', 'ConfigMap', 'Role', 'RoleBinding', 'Service'] as const) {
      const own = objects.list(kind, release.namespace).filter(({ metadata }) => metadata.labels?.['helm.sh/chart'])
      for (const object of own)
        objects.update<typeof kind>(object, helm, ({ metadata }) => {
          metadata.labels = { ...metadata.labels, ...chartLabels(version) }
        })
    }
    for (const deployment of objects.list('Deployment', release.namespace))
      objects.update<'Deployment'>(deployment, helm, ({ metadata, spec }) => {
        metadata.labels = { ...metadata.labels, ...chartLabels(version) }
        for (const container of spec.template.spec.containers) container.image = imageOf(metadata.name, version)
      })
  })
}
