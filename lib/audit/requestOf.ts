import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import { recordedResource } from '../kubernetes'
import { type AuditRequest, dryRun, helmReleasesOnly } from '../store/interfaces/audit'
import { deletedClaim, removedClaim, replacedClaim, writtenClaim } from './claim'
import { denialOf } from './denial'
import { listIn, objectIn, textIn, textsIn } from './json'

/**
 * Extracts the stored fields of an audit event. Bodies can contain secrets, so only their resource versions are kept.
 * The URL can contain commands and tokens, so only the target of the request is kept.
 */

/** Longer fields are truncated, so that one request cannot fill the database. Real names and URLs are much shorter. */
const maxFieldLength = 500

/** The beta API had `timestamp`. It comes last, because a log shipper can set it to the time of the delivery. */
const timeOf = (event: JsonObject) =>
  Date.parse(textIn(event, 'requestReceivedTimestamp') || textIn(event, 'stageTimestamp') || textIn(event, 'timestamp'))

/** Says why an event yields no request. It completes "Skipped 3 events". */
export function rejectionOf(event: JsonObject): string | null {
  if (textIn(event, 'stage') === 'RequestReceived') return 'of the stage RequestReceived, which has no result yet'
  if (textIn(event, 'auditID') === '') return 'without an auditID'
  return Number.isNaN(timeOf(event))
    ? 'without an RFC 3339 time in requestReceivedTimestamp, stageTimestamp or timestamp'
    : null
}

/** Returns null for an event that `rejectionOf` rejects. */
export function requestOf(event: JsonObject): AuditRequest | null {
  if (rejectionOf(event) !== null) return null
  const stage = textIn(event, 'stage')
  const atMs = timeOf(event)
  const id = textIn(event, 'auditID')
  const endMs = Date.parse(textIn(event, 'stageTimestamp'))
  const user = objectIn(event, 'user')
  const object = objectIn(event, 'objectRef')
  const response = objectIn(event, 'responseObject')
  const plural = textIn(object, 'resource')
  const uri = textIn(event, 'requestURI')
  const code = objectIn(event, 'responseStatus').code
  const isWrite = writeVerbs.has(textIn(event, 'verb'))
  const truncate = (text: string) => (text.length > maxFieldLength ? `${text.slice(0, maxFieldLength)}…` : text)
  return {
    id: truncate(id),
    stage: stage === 'ResponseStarted' ? 'started' : 'complete',
    atMs,
    tookMs: Number.isNaN(endMs) ? 0 : Math.max(0, endMs - atMs),
    verb: truncate(textIn(event, 'verb')),
    user: truncate(textIn(user, 'username')),
    groups: textsIn(user, 'groups').slice(0, 100).map(truncate),
    actingAs: truncate(textIn(objectIn(event, 'impersonatedUser'), 'username')),
    from: textsIn(event, 'sourceIPs').slice(0, 20).map(truncate),
    agent: truncate(textIn(event, 'userAgent')),
    resource: plural === '' ? '' : truncate(recordedResource({ group: textIn(object, 'apiGroup'), plural })),
    subresource: truncate(textIn(object, 'subresource')),
    // For a Namespace, the audit log repeats its name in the namespace field.
    namespace: plural === 'namespaces' ? '' : truncate(textIn(object, 'namespace')),
    name: truncate(textIn(object, 'name') || textIn(objectIn(response, 'metadata'), 'name')),
    code: typeof code === 'number' ? code : 0,
    reason: truncate(textIn(objectIn(event, 'annotations'), 'authorization.k8s.io/reason')),
    detail: hasDryRunOption(event) ? dryRun : truncate(detailOf(uri, plural, textIn(event, 'verb'))),
    claim: isWrite ? claimOf(event, object, response) : '',
    manager: isWrite && uri !== '' ? truncate(managerOf(uri, textIn(event, 'userAgent'))) : '',
    denial: truncate(denialOf(objectIn(event, 'responseStatus'))),
  }
}

export const writeVerbs: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete', 'deletecollection'])

/** Returns the field manager as the API server does: `fieldManager`, or the user agent up to its first slash. */
function managerOf(uri: string, userAgent: string): string {
  const [client = ''] = userAgent.split('/')
  return new URLSearchParams(uri.split('?')[1]).get('fieldManager') || client.slice(0, 128)
}

/** Checks the body for a dry run. kubectl sends the options of a deletion or an eviction there, not in the URL. */
function hasDryRunOption(event: JsonObject): boolean {
  const body = objectIn(event, 'requestObject')
  const options = textIn(event, 'verb').startsWith('delete') ? body : objectIn(body, 'deleteOptions')
  const isEviction = textIn(objectIn(event, 'objectRef'), 'subresource') === 'eviction'
  return (options === body || isEviction) && textsIn(options, 'dryRun').length > 0
}

function detailOf(uri: string, resource: string, verb: string): string {
  const [path = '', search = ''] = uri.split('?')
  if (resource === '') return path
  const params = new URLSearchParams(search)
  if (params.has('dryRun')) return dryRun
  if (resource === 'secrets') return verb === 'list' && selectsHelmReleases(params) ? helmReleasesOnly : ''
  // Keep only the program name, because its arguments can contain passwords.
  const [program = ''] = (params.get('command') ?? '').trim().split(/\s/)
  return program.split('/').at(-1) ?? ''
}

/** The API server applies the first selector, and an object must meet all of its requirements. */
const selectsHelmReleases = (params: URLSearchParams) => params.get('labelSelector')?.split(',').includes('owner=helm')

function claimOf(event: JsonObject, object: JsonObject, response: JsonObject): string {
  const [verb, kind] = [textIn(event, 'verb'), textIn(response, 'kind')]
  // The response is a Status with a UID only if the object is gone. A pending deletion returns the object instead.
  const isRemoved = verb === 'delete' && textIn(objectIn(event.responseStatus, 'details'), 'uid') !== ''
  // Only the request body distinguishes a dry run from a real deletion, so the audit level must include the body.
  if (isRemoved && textIn(event, 'level').startsWith('Request')) return removedClaim
  if (verb === 'deletecollection' && kind.endsWith('List'))
    return deletedClaim(listIn(response, 'items').filter(isJsonObject).map(versionOf))
  const written = kind === 'Status' ? '' : writtenClaim(textIn(objectIn(response, 'metadata'), 'resourceVersion'))
  return written || (verb === 'update' ? replacedClaim(textIn(object, 'resourceVersion')) : '')
}

function versionOf(object: JsonObject): { namespace: string; name: string; version: string } {
  const metadata = objectIn(object, 'metadata')
  return {
    namespace: textIn(metadata, 'namespace'),
    name: textIn(metadata, 'name'),
    version: textIn(metadata, 'resourceVersion'),
  }
}
