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
  const column = () => Array.from({ length: count }, next)
  const stringColumn = () => column().map((number) => strings[number] ?? '')
  const [deltas, took, codes] = [column(), column(), column()]
  const named = Object.fromEntries([...texts, ...moreTexts, ...lists].map((name) => [name, stringColumn()]))
  const managers = at < bytes.length ? stringColumn() : []
  const denials = at < bytes.length ? stringColumn() : []
  let endMs = firstMs
  return deltas.map((delta, index) => {
    endMs += delta
    const tookMs = took[index] ?? 0
    const text = (name: (typeof texts)[number] | (typeof moreTexts)[number]) => named[name]?.[index] ?? ''
    const list = (name: (typeof lists)[number]) => (named[name]?.[index] ?? '').split(separator).filter((one) => one)
    return {
      ...idFrom(ids, index),
      atMs: endMs - tookMs,
      tookMs,
      code: codes[index] ?? 0,
      verb: text('verb'),
      user: text('user'),
      actingAs: text('actingAs'),
      agent: text('agent'),
      resource: text('resource'),
      subresource: text('subresource'),
      namespace: text('namespace'),
      name: text('name'),
      reason: text('reason'),
      detail: text('detail'),
      claim: text('claim'),
      manager: managers[index] ?? '',
      denial: denials[index] ?? '',
      groups: list('groups'),
      from: list('from'),
    }
  })
}

const uuid = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/

/** Clients can choose their own audit ID of any length. An ID that is not a UUID is replaced by its hash. */
export function idOf({ id, stage }: Pick<AuditRequest, 'id' | 'stage'>): Buffer {
  const bytes = uuid.test(id) ? Buffer.from(id.replaceAll('-', ''), 'hex') : createHash('sha256').update(id).digest()
  return Buffer.concat([bytes.subarray(0, 16), Buffer.of(stage === 'started' ? 1 : 0)])
}

function idFrom(ids: Uint8Array, index: number): Pick<AuditRequest, 'id' | 'stage'> {
  const bytes = Buffer.from(ids.buffer, ids.byteOffset + index * bytesPerId, bytesPerId)
  const hex = bytes.toString('hex', 0, 16)
  const id = [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-')
  return { id, stage: bytes[16] === 1 ? 'started' : 'complete' }
}
