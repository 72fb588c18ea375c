import { isJsonObject, type JsonObject } from '../decode/decodeObject'

/** The labels in which Helm, Argo CD, Flux and plain manifests name an object's app. */
const labels = [
  'app.kubernetes.io/instance',
  'app.kubernetes.io/part-of',
  'app.kubernetes.io/name',
  'argocd.argoproj.io/instance',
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
  return (
    annotations.some((name) => annotated?.[name] === app) ||
    String(annotated?.[trackingId] ?? '').split(':', 1)[0] === app
  )
}
