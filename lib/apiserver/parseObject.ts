import type { AppError } from '../core/errors'
import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import { ResourceError } from './failureCause'
import { memberOf, withoutMember } from './rawJson'

/** Parses objects and watch events from the API server's JSON. Errors never quote the input. */

export interface ServedObject {
  readonly namespace: string | null
  readonly name: string
  readonly revision: bigint
}

export type WatchLine =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: ServedObject; readonly text: string }
  | { readonly type: 'BOOKMARK'; readonly revision: bigint }
  | {
      readonly type: 'ERROR'
      readonly code: number
      readonly reason: string
      /** It may quote the requested data. */
      readonly message: string
      readonly retryAfterMs: number | null
    }

export function parseError(what: string, reason: ResourceError['reason'] = 'server-error'): AppError {
  return new ResourceError(reason, `Cannot parse the apiserver response: ${what}.`)
}

/** Hides the JSON.parse error, because it quotes the input, which may be a Secret. */
export function parseJson(text: string, what: string): JsonObject {
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch {
    throw parseError(`${what} is not valid JSON`)
  }
  if (!isJsonObject(parsed)) throw parseError(`${what} is not a JSON object`)
  return parsed
}

export function parseWatchLine(line: string): WatchLine {
  const { type, object } = parseJson(line, 'a watch event')
  if (!isJsonObject(object)) throw parseError('a watch event has no object')
  if (type === 'ERROR') return errorLine(object)
  if (type === 'BOOKMARK') return { type, revision: revisionOf(object) }
  if (type !== 'ADDED' && type !== 'MODIFIED' && type !== 'DELETED') {
    throw parseError('a watch event has an unknown type')
  }
  const span = memberOf(line, line.indexOf('{'), 'object')
  return { type, object: servedObject(object), text: span === null ? '' : line.slice(span.from, span.to) }
}

function errorLine(status: JsonObject): WatchLine {
  const { code, reason, message, details } = status
  const seconds = isJsonObject(details) ? details.retryAfterSeconds : undefined
  return {
    type: 'ERROR',
    code: typeof code === 'number' ? code : 0,
    reason: typeof reason === 'string' ? reason.slice(0, 100) : 'unknown',
    message: typeof message === 'string' ? message : '',
    retryAfterMs: typeof seconds === 'number' && seconds > 0 ? seconds * 1000 : null,
  }
}

export function servedObject(object: JsonObject): ServedObject {
  const metadata = object.metadata
  if (!isJsonObject(metadata) || typeof metadata.name !== 'string' || metadata.name === '') {
    throw parseError('an object has no name')
  }
  const namespace = typeof metadata.namespace === 'string' && metadata.namespace !== '' ? metadata.namespace : null
  return { namespace, name: metadata.name, revision: revisionOf(object) }
}

/** Returns the resourceVersion of an object or a list. */
export function revisionOf(object: JsonObject): bigint {
  const metadata = object.metadata
  const text = isJsonObject(metadata) ? metadata.resourceVersion : undefined
  if (typeof text !== 'string' || !/^\d{1,19}$/.test(text))
    throw parseError('a resourceVersion is not a valid revision', 'unsupported')
  return BigInt(text)
}

/** Removes the resourceVersion, as the API server does before it writes to etcd. `modRevision` has that number. */
export function storedValueOf(text: string): Buffer {
  return Buffer.from(withoutMember(text, ['metadata', 'resourceVersion']))
}

/** Adds `kind` and `apiVersion`, which the items of a list omit. */
export function withKind(item: JsonObject, text: string, kind: { readonly apiVersion: string; readonly kind: string }) {
  if (typeof item.kind === 'string' && typeof item.apiVersion === 'string') return text
  const head = `"kind":${JSON.stringify(kind.kind)},"apiVersion":${JSON.stringify(kind.apiVersion)}`
  return `{${head}${Object.keys(item).length === 0 ? '' : ','}${text.slice(1)}`
}
