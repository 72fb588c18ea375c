import { operands, option, type Shell, sh } from './shellQuote'

/** Builds the `etcdscope as-of` command that the web UI offers. It needs no context, because it brings its own. */

export interface PastPoint {
  /** A revision, a time or `now`. */
  readonly at: string
  /** Set only if the revision does not belong to the newest epoch. */
  readonly epoch?: number | undefined
}

/** `type` is a kind or a resource, with an optional group. Without an object, the command lists Pods. */
export interface PastSubject {
  readonly object?: { readonly type: string; readonly name: string }
  readonly namespace: string | null
}

export function asOfCommand(
  server: string,
  cluster: string,
  point: PastPoint,
  { object, namespace }: PastSubject,
): Shell {
  const epoch = point.epoch === undefined ? [] : ['--epoch', String(point.epoch)]
  const within = namespace === null ? (object ? [] : '-A') : option('-n', namespace)
  const read = object
    ? sh`kubectl describe ${within} ${operands(object.type.toLowerCase(), object.name)}`
    : sh`kubectl get pods ${within} -o wide`
  return sh`etcdscope as-of ${point.at} ${epoch} -c ${cluster} --server ${server} -- ${read}`
}
