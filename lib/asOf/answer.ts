import type { IncomingMessage } from 'node:http'
import { unescape as unescaped } from 'node:querystring'
import { buffer } from 'node:stream/consumers'
import { stringifyExactJson } from '../core/json/exactJson'
import type { JsonObject } from '../core/json/jsonObject'
import { decodeObject, isKubernetesProtobuf } from '../kubernetes/decode/decodeObject'
import { parseContainer } from '../kubernetes/decode/recogniseValue'
import { objectIn, textIn } from '../kubernetes/dependencies/paths'
import { aggregatedDiscoveryOf, aggregatedType, discoveryOf, readVerbs } from './discovery'
import { eventsGroup, inCoreFields, inEventsApi, withEventsApi } from './eventsApi'
import { apiVersionOf, type Past, Refusal, timeText } from './past'
import { mayRead, readObjects, type Target } from './readObjects'
import { tableOf } from './tables/tableOf'

/** Answers one authenticated request as a Kubernetes API server would. */

export interface Answer {
  readonly parts: readonly (string | Buffer)[]
  readonly type?: string
  /** A watch stays open after its parts, for this long. */
  readonly openSeconds?: number
}

const resourcePath =
  /^\/(?:api\/(v1)|apis\/([^/]+\/[^/]+))(?:\/namespaces\/([^/]+)(?!\/(?:status|finalize)$))?\/([^/]+)(?:\/([^/]+)(?:\/(.+))?)?$/
const reviewPath = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews'
const defaultWatchSeconds = 1_800

const json = (value: unknown): Answer => ({ parts: [stringifyExactJson(value)] })

export function createAnswerer(past: Past) {
  const resources = withEventsApi(past.items)
  const documents = discoveryOf(resources)
  const what = `This is etcdscope's read-only history of cluster ${past.cluster} at ${timeText(past)}`
  return async (request: IncomingMessage, warnings: Set<string>): Promise<Answer> => {
    const url = new URL(`https://localhost${request.url}`)
    const path = url.pathname.replace(/\/$/, '')
    if (request.headers['impersonate-user']) throw new Refusal(403, `${what}. It cannot act as another user.`)
    if (request.method === 'POST' && path === reviewPath) return json(reviewAccess(past, await buffer(request)))
    const [, core, apiVersion = core, namespace, plural, name, subresource] = resourcePath.exec(path) ?? []
    if (subresource === 'log') throw new Refusal(405, `${what}. It has no logs of containers.`)
    if (/^(exec|attach|portforward|proxy)\b/.test(subresource ?? ''))
      throw new Refusal(405, `${what}. It has no running containers to connect to.`)
    if (request.method !== 'GET') throw new Refusal(405, `${what}. Nothing can be changed here.`)
    const { accept = '' } = request.headers
    if (accept.includes(aggregatedType) && (path === '/api' || path === '/apis'))
      return { ...json(aggregatedDiscoveryOf(resources, path)), type: aggregatedType }
    const document = documents.get(path)
    if (document !== undefined) return json(document)
    // kubectl loads the schema before it applies a file, and does not print the message of that error.
    if (path.startsWith('/openapi/')) warnings.add(`${what}. It has no OpenAPI schema, and takes no changes.`)
    const resource = resources.find((one) => one.plural === plural && apiVersionOf(one) === apiVersion)
    const isServed = resource !== undefined && (resource.namespaced || namespace === undefined)
    if (!isServed || (subresource ?? 'status') !== 'status')
      throw new Refusal(404, `${what}. It does not have ${path}.`)
    const target = { resource, namespace: namespace && unescaped(namespace), name: name && unescaped(name) }
    return await read(past, target, url.searchParams, /\bas=Table\b/.test(accept), warnings)
  }
}

async function read(past: Past, target: Target, query: URLSearchParams, isTable: boolean, warnings: Set<string>) {
  const { resource, name } = target
  if (query.get('resourceVersionMatch') === 'Exact' && query.get('resourceVersion') !== past.revision)
    throw new Refusal(410, `Only revision ${past.revision} is served. Run etcdscope as-of with the other revision.`)
  const table = isTable ? tableOf(resource, Date.parse(past.at), query.get('includeObject')) : null
  const isEventsApi = resource.group === eventsGroup
  if (isEventsApi) query.set('fieldSelector', inCoreFields(query.get('fieldSelector') ?? ''))
  const served = (object: JsonObject) => (isEventsApi ? inEventsApi(object) : object)
  const single = (object: JsonObject) =>
    table
      ? { ...table.head, metadata: { resourceVersion: past.revision }, rows: [table.rowOf(object)] }
      : served(object)
  const readAs = (convert: (object: JsonObject) => string) =>
    readObjects(past, target, { query, warnings, isTable, keep: (object) => Buffer.from(convert(object)) })

  if (name !== undefined) {
    const { items } = await readAs((object) => stringifyExactJson(single(object)))
    if (items.length > 0) return { parts: items }
    const { group, plural } = resource
    throw new Refusal(404, `${plural}${group && `.${group}`} "${name}" not found`, { name, group, kind: plural })
  }
  const type = { apiVersion: apiVersionOf(resource), kind: resource.kind }
  if (['true', '1'].includes(query.get('watch') ?? '')) {
    const event = (type: string, object: object) => `${stringifyExactJson({ type, object })}\n`
    const isStreamedList = query.get('sendInitialEvents') === 'true'
    const startsWithState = isStreamedList || !(query.has('sendInitialEvents') || Number(query.get('resourceVersion')))
    query.delete('limit')
    const parts = startsWithState ? (await readAs((object) => event('ADDED', single(object)))).items : []
    const metadata = { resourceVersion: past.revision, annotations: { 'k8s.io/initial-events-end': 'true' } }
    const end = table ? single({ ...type, metadata }) : { ...type, metadata }
    const openSeconds = Math.min(Number(query.get('timeoutSeconds')) || defaultWatchSeconds, 86_400)
    return { parts: isStreamedList ? [...parts, event('BOOKMARK', end)] : parts, openSeconds }
  }
  const { items, cursor } = await readAs((object) => stringifyExactJson(table ? table.rowOf(object) : served(object)))
  const metadata = { resourceVersion: past.revision, continue: cursor }
  const head = JSON.stringify({ ...(table?.head ?? { ...type, kind: `${type.kind}List` }), metadata }).slice(0, -1)
  const elements = items.flatMap((item, at) => (at === 0 ? [item] : [',', item]))
  return { parts: [`${head},"${table ? 'rows' : 'items'}":[`, ...elements, ']}'] }
}

/** k9s asks before each read, and hides what is not allowed. */
function reviewAccess(past: Past, body: Buffer) {
  const review = isKubernetesProtobuf(body) ? decodeObject(body).object : parseContainer(body.toString())
  const asked = (name: string) => textIn(review, `spec.resourceAttributes.${name}`)
  const resource = past.items.find(({ plural, group }) => plural === asked('resource') && group === asked('group'))
  const isRead = readVerbs.includes(asked('verb')) && ['', 'status'].includes(asked('subresource'))
  const allowed = isRead && mayRead(past, resource?.namespaced ?? true, asked('namespace'))
  const status = { allowed, ...(!isRead && { reason: "etcdscope's history of the cluster is read-only" }) }
  return {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: objectIn(review, 'spec'),
    status,
  }
}
