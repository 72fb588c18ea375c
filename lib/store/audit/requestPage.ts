import { createHash } from 'node:crypto'
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import type { AuditRequest } from '../interfaces/audit'
import { readVarint, varintsOf } from '../value/varint'

/**
 * Encodes a batch of audit requests (a page) in columns with a string dictionary, and deflates it. The result is a
 * quarter of the size of the gzipped log.
 *
 * Format: deflate(varints of the request count, string count and each string's length ‖ strings ‖ varints of each
 * column). IDs do not compress, so they are stored separately. Each takes 16 bytes, plus a byte that is 1 for the stage
 * `started`. Pages that were written before version 6 of the database format have no `manager` column, and those before
 * version 8 have no `denial` column.
 */

const maxPageBytes = 64 * 1024 * 1024
export const bytesPerId = 17

const texts = ['verb', 'user', 'actingAs', 'agent', 'resource', 'subresource', 'namespace', 'name', 'reason'] as const
const moreTexts = ['detail', 'claim'] as const
const lists = ['groups', 'from'] as const
/** Joins the items of a list. It is safe because names, addresses and groups never contain a newline. */
const separator = '\n'

export const endOf = ({ atMs, tookMs }: Pick<AuditRequest, 'atMs' | 'tookMs'>): number => atMs + tookMs

/** `requests` must be sorted by end time. `firstMs` is the end time of the first one. */
export function packRequests(requests: readonly AuditRequest[], firstMs: number): { ids: Buffer; packed: Buffer } {
  const strings = new Map<string, number>()
  const numberOf = (text: string) => {
    const known = strings.get(text)
    if (known !== undefined) return known
    strings.set(text, strings.size)
    return strings.size - 1
  }
  const column = (cell: (request: AuditRequest, at: number) => number) => requests.map(cell)
  const columns = [
    column((request, at) => endOf(request) - endOf(requests[at - 1] ?? { atMs: firstMs, tookMs: 0 })),
    column(({ tookMs }) => tookMs),
    column(({ code }) => code),
    ...[...texts, ...moreTexts].map((name) => column((request) => numberOf(request[name]))),
    ...lists.map((name) => column((request) => numberOf(request[name].join(separator)))),
    column(({ manager }) => numberOf(manager)),
    column(({ denial }) => numberOf(denial)),
  ]
  const bodies = [...strings.keys()].map((text) => Buffer.from(text))
  const header = [requests.length, bodies.length, ...bodies.map(({ byteLength }) => byteLength)]
  const plain = Buffer.concat([varintsOf(header), ...bodies, ...columns.map(varintsOf)])
  return { ids: Buffer.concat(requests.map(idOf)), packed: deflateRawSync(plain, { level: 6 }) }
}

/** Throws when the bytes are damaged. */
export function unpackRequests(ids: Uint8Array, packed: Uint8Array, firstMs: number): AuditRequest[] {
  const bytes = inflateRawSync(packed, { maxOutputLength: maxPageBytes })
  let at = 0
  const next = () => {
    const { value, end } = readVarint(bytes, at)
    at = end
    return value
  }
  const count = next()
  const lengths = Array.from({ length: next() }, next)
  const strings = lengths.map((length) => {
    at += length
    return bytes.toString('utf8', at - length, at)
  })
  const column = () => {
    const numbers: number[] = []
    while (numbers.length < count) numbers.push(next())
    return numbers
  }
  const [deltas, took, codes] = [column(), column(), column()]
  const columns = new Map([...texts, ...moreTexts, ...lists].map((name) => [name, column()]))
  const textsOf =
    (numbers: readonly number[] = []) =>
    (index: number) =>
      strings[numbers[index] ?? -1] ?? ''
  /** Requests with the same list share it. */
  const listsOf = (numbers?: readonly number[]) => {
    const textAt = textsOf(numbers)
    const known = new Map<string, readonly string[]>()
    const split = (text: string) => text.split(separator).filter((one) => one)
    return (index: number) => known.getOrInsertComputed(textAt(index), split)
  }
  const verb = textsOf(columns.get('verb'))
  const user = textsOf(columns.get('user'))
  const actingAs = textsOf(columns.get('actingAs'))
  const agent = textsOf(columns.get('agent'))
  const resource = textsOf(columns.get('resource'))
  const subresource = textsOf(columns.get('subresource'))
  const namespace = textsOf(columns.get('namespace'))
  const name = textsOf(columns.get('name'))
  const reason = textsOf(columns.get('reason'))
  const detail = textsOf(columns.get('detail'))
  const claim = textsOf(columns.get('claim'))
  const manager = textsOf(at < bytes.length ? column() : [])
  const denial = textsOf(at < bytes.length ? column() : [])
  const groups = listsOf(columns.get('groups'))
  const from = listsOf(columns.get('from'))
  if (ids.length < count * bytesPerId) throw new RangeError('the IDs of an audit page are truncated')
  const hex = Buffer.from(ids.buffer, ids.byteOffset, ids.length).toString('hex')
  let endMs = firstMs
  return deltas.map((delta, index) => {
    endMs += delta
    const tookMs = took[index] ?? 0
    return {
      id: uuidAt(hex, 2 * index * bytesPerId),
      stage: ids[(index + 1) * bytesPerId - 1] === 1 ? 'started' : 'complete',
      atMs: endMs - tookMs,
      tookMs,
      code: codes[index] ?? 0,
      verb: verb(index),
      user: user(index),
      actingAs: actingAs(index),
      agent: agent(index),
      resource: resource(index),
      subresource: subresource(index),
      namespace: namespace(index),
      name: name(index),
      reason: reason(index),
      detail: detail(index),
      claim: claim(index),
      manager: manager(index),
      denial: denial(index),
      groups: groups(index),
      from: from(index),
    }
  })
}

const uuid = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/

/** Clients can choose their own audit ID of any length. An ID that is not a UUID is replaced by its hash. */
export function idOf({ id, stage }: Pick<AuditRequest, 'id' | 'stage'>): Buffer {
  const bytes = uuid.test(id) ? Buffer.from(id.replaceAll('-', ''), 'hex') : createHash('sha256').update(id).digest()
  return Buffer.concat([bytes.subarray(0, 16), Buffer.of(stage === 'started' ? 1 : 0)])
}

function uuidAt(hex: string, at: number): string {
  const part = (from: number, to: number) => hex.slice(at + from, at + to)
  return [part(0, 8), part(8, 12), part(12, 16), part(16, 20), part(20, 32)].join('-')
}
