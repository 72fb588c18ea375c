import { firstIndex } from '@/lib/core/firstIndex'
import type { Numbers } from '../../../block/columns'
import { type Kind, opOf, significanceOf } from '../../../block/kinds'
import { fromCode, opCodes, significanceCodes } from '../../../codes'
import type { ChangeCount, ChangeFilter, ClusterRef, CountSteps } from '../../../store'
import { namesInWord } from '../../audit/authorWords'
import type { Statements } from '../../engine/statements'
import { createYielder } from '../../engine/yielder'
import type { BlockHead } from '../blocks/block'
import { allOf } from '../blocks/buildBlock'
import { changesOfKeys } from './keyFilter'
import { matchingRows } from './matchingRows'
import {
  type FilterParts,
  type Selection,
  type Span,
  selectionOf,
  spansOf,
  withKindsOfKeys,
  worthReadingByKey,
} from './selection'

/** Counts by the kinds of the blocks that lie within one step, and by the rows of the others. */

interface Grouping extends Pick<CountSteps, 'stepMs' | 'includesEnd'> {
  /** Returns a small number, from 0. */
  groupOf(kind: Readonly<Kind>): number
  readonly withAuthors: boolean
}

/** Returns the count of each group in each step. */
export async function countGroups(statements: Statements, spans: readonly Span[], selection: Selection, by: Grouping) {
  const { stepMs = Infinity, includesEnd, groupOf, withAuthors } = by
  const steps = new Map<number, number[]>()
  const stepOf = (atMs: number) =>
    stepMs === Infinity ? 0 : (includesEnd ? Math.ceil : Math.floor)(atMs / stepMs) * stepMs
  function add(atMs: number, groups: Int32Array, changesOf: (kind: number) => number): void {
    const sums = steps.getOrInsert(stepOf(atMs), [])
    for (let kind = 0; kind < groups.length; kind++) {
      const changes = changesOf(kind)
      const group = groups[kind] ?? 0
      if (changes > 0) sums[group] = (sums[group] ?? 0) + changes
    }
  }
  const isInOneStep = ({ firstMs, lastMs }: BlockHead) => stepOf(firstMs) === stepOf(lastMs)
  function takeWhole(head: BlockHead, matches: Int32Array): boolean {
    if (!isInOneStep(head)) return false
    const groups = head.kinds.map((kind, index) => (matches[index] ? groupOf(kind) : 0))
    add(head.firstMs, groups, (kind) => (matches[kind] ? head.kinds.changesOf(kind) : 0))
    return true
  }
  const yielder = createYielder()
  for (const span of spans) {
    const options = { order: 'asc', isBrief: false, isExact: span.only !== undefined, parts: ['times'] } as const
    for (const matches of matchingRows(statements, span, selection, { ...options, withAuthors, takeWhole })) {
      await yielder.next()
      if (matches === null) continue
      const { block, rows } = matches
      const groups = block.kinds.map(groupOf)
      const times = isInOneStep(block) ? [] : block.column('times')
      const timeOf = (at: number) => block.firstMs + (times[rows[at] ?? 0] ?? 0)
      for (let from = 0, to = 0; from < rows.length; from = to) {
        const step = stepOf(timeOf(from))
        to = firstIndex(from, rows.length, (at) => stepOf(timeOf(at)) > step)
        const counts = tally(rows.subarray(from, to), block.column('kindOfRow'), groups.length)
        add(timeOf(from), groups, (kind) => counts[kind] ?? 0)
      }
    }
  }
  return steps
}

function tally(rows: Uint32Array, kindOfRow: Numbers, kinds: number): Int32Array {
  const counts = new Int32Array(kinds)
  for (let at = 0; at < rows.length; at++) {
    const kind = kindOfRow[rows[at] ?? 0] ?? 0
    counts[kind] = (counts[kind] ?? 0) + 1
  }
  return counts
}

const idFields = { resource: 'resourceId', namespace: 'namespaceId', manager: 'managerId', author: 'whoId' } as const

/** Implements `StoreReader.countChanges`. */
export async function countChanges(parts: FilterParts, cluster: ClusterRef, filter: ChangeFilter, steps: CountSteps) {
  const asked = selectionOf(parts, cluster, filter)
  if (asked === null) return []
  const spans = spansOf(parts, cluster, filter)
  const { by = [] } = steps
  const selection = steps.isLeftOut ? leftOutBy(asked, selectionOf(parts, cluster, withoutAuthors(filter))) : asked
  const fields = by.map((name) => idFields[name])
  /** A kind of each group. */
  const groups: Kind[] = []
  /** Numbers each sequence of the fields' values, one field after the other. */
  const branches: Map<number, number>[] = Array.from({ length: 32 }, () => new Map())
  function groupOf(kind: Readonly<Kind>): number {
    let node = kind.code & 31
    for (const field of fields)
      node = branches[node]?.getOrInsertComputed(kind[field], () => branches.push(new Map()) - 1) ?? 0
    groups[node] ??= { ...kind }
    return node
  }
  const grouping = { ...steps, groupOf, withAuthors: by.includes('author') }
  const counts = await countGroups(parts.statements, ...quickestWay(parts.statements, spans, selection), grouping)
  const described = groups.map((kind): Omit<ChangeCount, 'atMs' | 'changes'> => {
    const named = by.map((name) =>
      name === 'author'
        ? [name, namesInWord(selection.kinds.wordOf(kind.whoId))]
        : [name, parts.labels.textOf(kind[idFields[name]] || null)],
    )
    const op = fromCode(opCodes, opOf(kind.code))
    return { op, significance: fromCode(significanceCodes, significanceOf(kind.code)), ...Object.fromEntries(named) }
  })
  return [...counts].flatMap(([atMs, sums]) =>
    sums.flatMap((changes, group): ChangeCount[] => {
      const fields = described[group]
      return fields === undefined ? [] : [{ atMs, ...fields, changes }]
    }),
  )
}

/** The changes of a few keys that are a small part of the range are read through their index. */
function quickestWay(statements: Statements, spans: Span[], asked: Selection): [Span[], Selection] {
  const selection = withKindsOfKeys(asked, spans)
  const { kinds, keys } = selection
  if (keys.ids === null || keys.verdictsOf === null) return [spans, selection]
  const affordable = worthReadingByKey(spans)
  if (changesOfKeys(statements, keys.ids, affordable) === affordable) return [spans, selection]
  const ofKeys = { sql: `AND c.key_id ${statements.dialect.inLiterals(keys.ids)}`, values: [] }
  return [
    spans.map((span) => ({ ...span, only: allOf(span.only, ofKeys) })),
    { ...selection, kinds: { ...kinds, content: { ...kinds.content, index: 'change_key' } } },
  ]
}

const withoutAuthors = ({ by: _, ...filter }: ChangeFilter): ChangeFilter => filter

function leftOutBy(kept: Selection, all: Selection | null): Selection {
  const verdictsOf = (kind: Readonly<Kind>) => (all?.kinds.verdictsOf(kind) ?? 0) & ~kept.kinds.verdictsOf(kind)
  return { ...kept, kinds: { ...kept.kinds, verdictsOf } }
}
