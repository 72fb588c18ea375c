import { compile, JSONPathError, type JSONValue } from 'json-p3'
import type { PrinterColumn, ServedResource } from '../../contract'
import { stringifyExactJson } from '../../core/json/exactJson'
import type { JsonObject } from '../../core/json/jsonObject'
import { metadataOf } from '../../kubernetes/decode/identity'
import { isBuiltIn } from '../../kubernetes/decode/storagePrefix'
import { eventsGroup } from '../eventsApi'
import { builtInColumns } from './builtInColumns'
import { age, type Cell, type Columns, humanDuration, text } from './cells'

/** Builds the Table that kubectl asks for. Its ages count from the time that is served. */

interface Column {
  readonly definition: { name: string; type: string; format: string; priority: number }
  readonly cell: Cell
}

/** `includeObject` is the request's parameter. kubectl reads labels from that object, and sorts by it. */
export function tableOf(resource: ServedResource, atMs: number, includeObject: string | null) {
  const columns = columnsOf(resource)
  const ago = (time: string) => humanDuration(atMs - Date.parse(time))
  function included(object: JsonObject) {
    if (includeObject === 'Object') return object
    // kubectl keeps all rows in memory, and prints nothing else of their metadata.
    const { name, namespace, uid, resourceVersion, creationTimestamp, deletionTimestamp, labels } = metadataOf(object)
    const metadata = { name, namespace, uid, resourceVersion, creationTimestamp, deletionTimestamp, labels }
    return includeObject === 'None' ? null : { apiVersion: 'meta.k8s.io/v1', kind: 'PartialObjectMetadata', metadata }
  }
  return {
    head: { apiVersion: 'meta.k8s.io/v1', kind: 'Table', columnDefinitions: columns.map((one) => one.definition) },
    rowOf: (object: JsonObject) => ({ cells: columns.map(({ cell }) => cell(object, ago)), object: included(object) }),
  }
}

function columnsOf({ group, plural, columns }: ServedResource): Column[] {
  const named = (own: Columns) =>
    Object.entries('+Name' in own ? own : { Name: text('metadata.name'), ...own }).map(([title, cell]) => {
      const name = title.replace('+', '')
      const definition = {
        name,
        type: 'string',
        format: name === 'Name' ? 'name' : '',
        priority: Number(name !== title),
      }
      return { definition, cell }
    })
  if (isBuiltIn(group) || group === eventsGroup)
    return named(builtInColumns[plural] ?? { 'Created At': text('metadata.creationTimestamp') })
  return columns ? [...named({}), ...columns.map(customColumn)] : named({ Age: age })
}

function customColumn({ name, type, jsonPath, format = '', priority = 0 }: PrinterColumn): Column {
  const find = finderOf(jsonPath)
  const cell: Cell = (object, ago) => {
    const found = find(object) ?? null
    if (found === null) return null
    if (type === 'string') return typeof found === 'string' ? found : stringifyExactJson(found)
    if (type === 'date') return typeof found === 'string' ? ago(found) : null
    if (type === 'boolean') return typeof found === 'boolean' ? found : null
    if (typeof found === 'number') return type === 'integer' ? Math.trunc(found) : found
    return typeof found === 'bigint' ? found : null
  }
  return { definition: { name, type, format, priority }, cell }
}

/** Matches a quoted text, a number in a comparison, or a name after a dot. */
const pathParts = /"[^"]*"|'[^']*'|[=<>]\s*-?[\d.]+|(?<!\.)\.((?:\\.|[^.[\]()\s=!<>,*\\])+)/g

/** Kubernetes' dialect allows dashes, slashes and escaped dots in a name, which RFC 9535 requires in brackets. */
function finderOf(jsonPath: string): (object: JsonObject) => unknown {
  const standard = jsonPath
    .replace(pathParts, (part, name?: string) => (name === undefined ? part : `["${name}"]`))
    .replaceAll('\\.', '.')
    .replace(/(?<!\.)\.\[/g, '[')
  try {
    const query = compile(`$${standard}`)
    // The cast is safe, because the object was parsed from JSON. The library only passes a bigint through.
    return (object) => query.match(object as JSONValue)?.value
  } catch (error) {
    if (!(error instanceof JSONPathError)) throw error
    return () => null
  }
}
