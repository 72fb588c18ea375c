import { gramTypeOf } from '../../../block/grams'
import { markTextsWith, wordsOf } from '../../../block/words'
import type { ChangeFilter } from '../../../store'
import type { Statements } from '../../engine/statements'
import { type Block, type BlockHead, indexedWord, type PartName, type WordsName } from '../blocks/block'
import { typesWith } from '../blocks/blockSource'
import type { KindFilter, KindTest } from './kindFilter'

/** Finds the changes of a block that can match a search. The caller must check them. */

/** A change needs a word with one of the parts, unless its kind satisfies the term. */
interface Term {
  readonly parts: readonly Buffer[]
  readonly among: readonly WordsName[]
  readonly orKind: KindTest | null
}

/** A block, and which of its kinds pass the other tests. */
export interface Candidate {
  readonly head: BlockHead
  readonly verdicts: Int32Array
}

export type WordFilter = NonNullable<ReturnType<typeof compileWordFilter>>

export function compileWordFilter(statements: Statements, { text, edited }: ChangeFilter, kinds: KindFilter) {
  const ofText = wordsOf(text ?? '').map(
    (word): Term => ({ parts: [Buffer.from(word)], among: ['words'], orKind: null }),
  )
  const ofEdits = (edited?.terms ?? []).map(({ anyOf, orAuthor }): Term => {
    const resources = anyOf.map(kinds.labelHas)
    const author = orAuthor === undefined ? null : kinds.authorHas(orAuthor)
    return {
      parts: anyOf.flatMap(wordsOf).map((word) => Buffer.from(word)),
      among: ['words', 'lineWords'],
      orKind: (kind) => resources.some((has) => has(kind.resourceId)) || author?.(kind) === true,
    }
  })
  if (ofText.length === 0 && edited === undefined) return null

  function mayMatch(candidates: readonly Candidate[], { parts, among, orKind }: Term): readonly Candidate[] {
    const heads = candidates.map(({ head }) => head)
    const found = among.flatMap((words) => parts.map((part) => typesWith(statements, heads, words, part)))
    return candidates.filter(({ head, verdicts }, at) => {
      const types = found.reduce((all, one) => all | (one[at] ?? 0), 0)
      return head.kinds
        .map((kind, index) =>
          Number(verdicts[index] && ((types >> gramTypeOf(kind.code)) & 1 || (orKind?.(kind) ?? 0))),
        )
        .includes(1)
    })
  }

  const hasUnindexed = ({ head, verdicts }: Candidate) =>
    head.unindexedKinds === null || head.unindexedKinds.some((kind) => verdicts[kind])

  return {
    needsAuthors: edited?.terms.some(({ orAuthor }) => orAuthor !== undefined) === true,
    parts: [
      'words',
      'keyIds',
      'keyOfRow',
      'summaryOfRow',
      ...(edited ? (['lineWords'] as const) : []),
    ] satisfies PartName[],

    /** Leaves out the blocks whose filters rule out a match. */
    amongBlocks(candidates: readonly Candidate[]): readonly Candidate[] {
      const withText = ofText.reduce(mayMatch, candidates)
      if (edited === undefined) return withText
      const withLines = withText.filter(({ head }) => head.unindexedKinds !== null)
      const indexed = new Set(ofEdits.reduce(mayMatch, withLines))
      return withText.filter((one) => indexed.has(one) || (edited.withUnindexed && hasUnindexed(one)))
    },

    /** `isIndexed` has a flag for each change of the block whose lines are indexed. */
    amongRows(block: Block, rows: Uint32Array): { rows: Uint32Array; isIndexed?: Uint8Array } {
      const withTerm = (left: Uint32Array, term: Term) => (left.length === 0 ? left : rowsWith(block, left, term))
      const withText = ofText.reduce(withTerm, rows)
      if (edited === undefined) return { rows: withText }
      const isIndexed = new Uint8Array(block.changes)
      markTextsWith(block.words('lineWords'), Buffer.from(indexedWord), isIndexed)
      const indexed = withText.filter((row) => isIndexed[row])
      const matches = new Set(ofEdits.reduce(withTerm, indexed))
      return { rows: withText.filter((row) => (isIndexed[row] ? matches.has(row) : edited.withUnindexed)), isIndexed }
    },
  }
}

function rowsWith(block: Block, rows: Uint32Array, { parts, among, orKind }: Term): Uint32Array {
  const keys = block.column('keyIds').length
  const flags = { words: new Uint8Array(keys + block.changes), lineWords: new Uint8Array(block.changes) }
  const hits = among.filter(
    (words) => parts.filter((part) => markTextsWith(block.words(words), part, flags[words])).length,
  )
  const ofKinds = block.kinds.map((kind) => Number(orKind?.(kind) ?? 0))
  const kindOfRow = block.column('kindOfRow')
  const isOwn = (row: number) => flags.lineWords[row] || ofKinds[kindOfRow[row] ?? 0]
  if (!hits.includes('words')) return hits.length > 0 || ofKinds.includes(1) ? rows.filter(isOwn) : rows.subarray(0, 0)
  const keyOfRow = block.column('keyOfRow')
  const summaryOfRow = block.column('summaryOfRow')
  return rows.filter(
    (row) => flags.words[keyOfRow[row] ?? 0] || flags.words[keys + (summaryOfRow[row] ?? 0)] || isOwn(row),
  )
}
