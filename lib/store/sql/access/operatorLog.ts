import { createLinkHasher, firstPrevious } from '../../chain/linkHasher'
import { type OperatorKind, type OperatorLogReader, type OperatorLogRow, operatorKinds } from '../../operatorLog'
import { bytesOf, numberOf, type Row, type Statements, textOf, textOrNull } from '../engine/statements'
import type { OperatorParts } from './operatorParts'

/** What an operator's verbs are made of: there is no way to write but by a change that is logged. */
export interface LoggedParts extends Omit<OperatorParts, 'write'> {
  change<T>(changed: Changed, work: () => T): T
}

export interface Changed {
  readonly kind: OperatorKind
  /** The thing as people may see it, without secrets; null while it is not there. Read before the change and after it. */
  readonly read: () => Shown | null
  readonly note?: string | (() => string | null)
}

export interface Shown {
  readonly name: string
  readonly [field: string]: unknown
}

/** `by`: who changes; null: nobody had to sign in. */
export function loggedParts({ write, ...parts }: OperatorParts, by: string | null): LoggedParts {
  const { statements, clock } = parts
  return {
    ...parts,
    change: (changed, work) =>
      write(() => {
        const before = changed.read()
        const result = work()
        const after = changed.read()
        const name = (after ?? before)?.name
        if (name === undefined) return result
        const note = typeof changed.note === 'function' ? changed.note() : (changed.note ?? null)
        const documentOf = (shown: Shown | null) => (shown === null ? null : JSON.stringify(shown))
        appendToOperatorLog(statements, {
          atMs: clock.nowMs(),
          by,
          kind: changed.kind,
          name,
          note,
          before: documentOf(before),
          after: documentOf(after),
        })
        return result
      }),
  }
}

/** An entry as its hash covers it: the documents are the very texts that are stored. */
interface Entry {
  readonly atMs: number
  readonly by: string | null
  readonly kind: string
  readonly name: string
  readonly note: string | null
  readonly before: string | null
  readonly after: string | null
}

export function appendToOperatorLog(statements: Statements, entry: Entry): void {
  const newest = statements.raw('SELECT seq, hash FROM operator_log ORDER BY seq DESC LIMIT 1').get()
  const seq = numberOf(newest?.[0] ?? 0) + 1
  const hash = hashOf(newest === undefined ? firstPrevious : bytesOf(newest[1]), seq, entry)
  const { atMs, by, kind, name, note, before, after } = entry
  statements
    .run(
      'INSERT INTO operator_log (seq, at_ms, by, kind, name, note, before, after, hash) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)',
    )
    .run(seq, atMs, by, kind, name, note, before, after, hash)
}

/** Of no kind that a cluster's chain knows, so that no link passes for an entry. */
const linkKind = 255
const hasher = createLinkHasher()

/** A link over no changes, whose body is the entry. */
function hashOf(previous: Uint8Array, seq: number, entry: Entry): Buffer {
  const { atMs, by, kind, name, note, before, after } = entry
  const body = JSON.stringify([atMs, by, kind, name, note, before, after])
  hasher.begin(previous)
  return hasher.end({ kind: linkKind, epoch: 0, throughRevision: BigInt(seq), throughOrdinal: null, changes: 0, body })
}

const columns = 'seq, at_ms, by, kind, name, note, before, after, hash'
const rowsAPage = 500

export function createOperatorLogReader(statements: Statements): OperatorLogReader {
  return {
    operatorLog: async ({ limit, beforeSeq }) =>
      statements
        .raw(`SELECT ${columns} FROM operator_log WHERE seq < ? ORDER BY seq DESC LIMIT ?`)
        .all(beforeSeq ?? Number.MAX_SAFE_INTEGER, limit)
        .map(logRowOf),
    async verifyOperatorLog(knownHead) {
      let [previous, seq, isKnown] = [firstPrevious, 0, false]
      const found = (firstBad: { seq: number; reason: string } | null) => ({
        entries: seq,
        head: seq === 0 ? '' : Buffer.from(previous).toString('hex'),
        firstBad,
        holdsKnownHead: knownHead === undefined ? null : isKnown,
      })
      for (;;) {
        const rows = statements
          .raw(`SELECT ${columns} FROM operator_log WHERE seq > ? ORDER BY seq LIMIT ${rowsAPage}`)
          .all(seq)
        for (const row of rows) {
          if (numberOf(row[0]) !== seq + 1) return found({ seq: seq + 1, reason: 'this entry is missing' })
          const hash = bytesOf(row[8])
          if (!hashOf(previous, seq + 1, entryOf(row)).equals(hash)) {
            return found({ seq: seq + 1, reason: 'this entry was altered, or an earlier entry was deleted' })
          }
          previous = hash
          seq++
          isKnown ||= hash.toString('hex') === knownHead
        }
        if (rows.length < rowsAPage) return found(null)
        await new Promise(setImmediate)
      }
    },
  }
}

function entryOf(row: Row): Entry {
  return {
    atMs: numberOf(row[1]),
    by: textOrNull(row[2]),
    kind: textOf(row[3]),
    name: textOf(row[4]),
    note: textOrNull(row[5]),
    before: textOrNull(row[6]),
    after: textOrNull(row[7]),
  }
}

function logRowOf(row: Row): OperatorLogRow {
  const { kind, before, after, ...entry } = entryOf(row)
  const known = operatorKinds.find((one) => one === kind)
  if (known === undefined) throw new TypeError(`unknown operator log entry kind: ${kind}`)
  const documentOf = (text: string | null): unknown => (text === null ? null : JSON.parse(text))
  return { ...entry, seq: numberOf(row[0]), kind: known, before: documentOf(before), after: documentOf(after) }
}
