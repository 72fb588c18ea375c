import { isJsonObject, type JsonObject } from '../decode/decodeObject'

const argoLabels = ['app.kubernetes.io/instance', 'argocd.argoproj.io/instance']
/** The labels in which Helm, Argo CD, Flux and plain manifests name an object's app. */
const labels = [
  ...argoLabels,
  'app.kubernetes.io/part-of',
  'app.kubernetes.io/name',
  'helm.toolkit.fluxcd.io/name',
  'kustomize.toolkit.fluxcd.io/name',
  'release',
  'app',
]
const annotations = ['meta.helm.sh/release-name']
/** The value has the format `app:group/kind:namespace/name`. */
const trackingId = 'argocd.argoproj.io/tracking-id'

export function belongsToApp(object: JsonObject, app: string): boolean {
  const metadata = isJsonObject(object.metadata) ? object.metadata : {}
  const [labelled, annotated] = [metadata.labels, metadata.annotations].map((map) => (isJsonObject(map) ? map : {}))
  if (metadata.name === app || labels.some((name) => labelled?.[name] === app)) return true
  if (annotations.some((name) => annotated?.[name] === app)) return true
  // Argo CD refers to an Application as `namespace_name` if it is not in Argo CD's own namespace.
  const tracked = [
    String(annotated?.[trackingId] ?? '').split(':', 1)[0],
    ...argoLabels.map((name) => labelled?.[name]),
  ]
  return tracked.some((value) => value === app || (typeof value === 'string' && value.split('_')[1] === app))
}
