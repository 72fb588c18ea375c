import { type PathSegments, segmentsOfName } from './redactPaths'

/** Controllers copy fields to other objects and paths. A rule for the original field also covers those copies. */

/** The resources and paths at which objects contain an exact copy of their owner's pod template. */
const podTemplates: readonly (readonly [resource: string, template: PathSegments])[] = [
  ['controllerrevisions', ['data', 'spec', 'template']],
  // A revision inherits its owner's annotations, which include the configuration that kubectl applied.
  ['controllerrevisions', ['spec', 'template']],
  ['jobs', ['spec', 'template']],
  ['replicasets', ['spec', 'template']],
  ['replicationcontrollers', ['spec', 'template']],
]

/** Istio saves the proxy's containers here if the template has declared them. */
const istioOverrides = segmentsOfName('metadata.annotations.proxy.istio.io/overrides')

/**
 * Returns the resources and paths that a pod template field is copied to, or an empty list for any other `path`. Owners
 * are not checked, so a rule for a field of Deployments also covers that field in the Pods of a Job.
 */
export function podTemplateCopies(path: PathSegments): { resource: string; path: PathSegments }[] {
  const at = path.findLastIndex((segment, i) => segment === 'template' && /^(spec|metadata)$/.test(path[i + 1] ?? ''))
  const rest = path.slice(at + 1)
  if (at < 0 || rest.length < 2) return []
  return [
    { resource: 'pods', path: rest },
    ...(/^(init)?containers$/.test(rest[1] ?? '') ? [{ resource: 'pods', path: istioOverrides }] : []),
    ...podTemplates.map(([resource, template]) => ({ resource, path: [...template, ...rest] })),
  ]
}

/** Returns the paths to which operators such as Argo CD may copy a spec field, under `status` and `operation`. */
export function statusCopies([first, ...rest]: PathSegments): PathSegments[] {
  if (first !== 'spec' || rest.length === 0 || rest[0] === '*') return []
  return ['status', 'operation'].map((field) => [field, '**', ...rest])
}
