'use client'

import { useMemo, useState } from 'react'
import { Icon } from '@/app/_ui/Icon'
import { EmptyState } from '@/app/_ui/States'
import type { DiffResponse } from '@/lib/contract'
import { HighlightedWords } from '../change/HighlightedWords'
import { lineWordDiff, type WordPart } from '../change/wordDiff'
import { CodeText } from './CodeText'
import { type ComparedTexts, DiffNotes } from './DiffNotes'
import { truncateLine } from './longLines'
import { type Fold, foldLabel, inlineItems, prepareDiffItems } from './prepareFolds'
import type { Line, LineRow } from './prepareLines'
import { VirtualLines } from './VirtualLines'

interface DiffTableProps {
  readonly rows: readonly LineRow[]
  readonly language: DiffResponse['language']
  readonly split: boolean
  readonly foldUnimportant: boolean
  /** True if there is no older version, so the table shows only the value. */
  readonly isOnlyVersion?: boolean
  readonly diff: ComparedTexts
}

const LINE_PX = 20

/** Renders a diff side by side or inline, with equal and server-managed lines folded. */
export function DiffTable({ rows, language, split, foldUnimportant, isOnlyVersion, diff }: DiffTableProps) {
  const [opened, setOpened] = useState<ReadonlySet<string>>(new Set())
  const items = useMemo(
    () => prepareDiffItems(rows, { language, foldUnimportant, foldStart: true, opened }),
    [rows, language, foldUnimportant, opened],
  )
  const inline = useMemo(() => (split ? [] : inlineItems(items)), [split, items])
  const open = (id: string) => setOpened((previous) => new Set([...previous, id]))
  const isEmpty = rows.length === 0
  if (isEmpty) return <EmptyState title="Both versions are empty" />
  const yaml = language === 'yaml'
  return (
    <div className="diff" data-split={split}>
      {isOnlyVersion && <p className="diff-note">No earlier version of this key is recorded.</p>}
      <DiffNotes diff={diff} className="diff-note" />
      <VirtualLines count={split ? items.length : inline.length} linePx={LINE_PX} label="Compared lines">
        {(index) => {
          if (split) {
            const item = items[index]
            if (item === undefined) return null
            return item.kind === 'fold' ? (
              <FoldLine fold={item.fold} onOpen={() => open(item.id)} />
            ) : (
              <SplitRow row={item.row} yaml={yaml} />
            )
          }
          const line = inline[index]
          if (line === undefined) return null
          return line.kind === 'fold' ? (
            <FoldLine fold={line.fold} onOpen={() => open(line.id)} />
          ) : (
            <InlineRow row={line.row} side={line.side} yaml={yaml} />
          )
        }}
      </VirtualLines>
    </div>
  )
}

function FoldLine({ fold, onOpen }: { fold: Fold; onOpen: () => void }) {
  const names = fold.names.length === 0 ? 'Lines' : fold.names.join(', ')
  return (
    <button type="button" className="diff-fold" onClick={onOpen} aria-expanded={false}>
      <Icon name="fold" size={13} />
      <span>
        {names}
        {fold.moreNames > 0 && ` and ${fold.moreNames} more`}
      </span>
      <span className="dim">{foldLabel(fold)}</span>
    </button>
  )
}

interface RowWordDiff {
  readonly left: readonly WordPart[] | null
  readonly right: readonly WordPart[] | null
}

/** Computes the word diff during rendering, so that it runs only for visible lines. */
function useWordDiff({ left, right }: LineRow): RowWordDiff {
  return useMemo(() => {
    if (left === null || right === null || !left.changed) return { left: null, right: null }
    const words = lineWordDiff(left.text, right.text)
    return { left: words.before, right: words.after }
  }, [left, right])
}

function SplitRow({ row, yaml }: { row: LineRow; yaml: boolean }) {
  const words = useWordDiff(row)
  return (
    <div className="diff-row">
      <Side line={row.left} parts={words.left} side="removed" yaml={yaml} />
      <Side line={row.right} parts={words.right} side="added" yaml={yaml} />
    </div>
  )
}

interface SideProps {
  readonly line: Line | null
  readonly parts: readonly WordPart[] | null
  readonly side: 'removed' | 'added'
  readonly yaml: boolean
}

const signs = { removed: '−', added: '+' } as const
const signLabels = { removed: 'removed: ', added: 'added: ' } as const

function Side({ line, parts, side, yaml }: SideProps) {
  if (line === null) {
    return (
      <>
        <i className="is-nothing" />
        <code className="is-nothing" />
      </>
    )
  }
  const tone = line.changed ? `is-${side}` : ''
  return (
    <>
      <i className={tone}>{line.number}</i>
      <code className={tone}>
        {line.changed && <Sign side={side} />}
        <LineText line={line} parts={parts} yaml={yaml} />
      </code>
    </>
  )
}

function Sign({ side }: { side: 'removed' | 'added' }) {
  return (
    <>
      <s aria-hidden="true">{signs[side]}</s>
      <span className="visually-hidden">{signLabels[side]}</span>
    </>
  )
}

function LineText({ line, parts, yaml }: { line: Line; parts: readonly WordPart[] | null; yaml: boolean }) {
  if (parts !== null) return <HighlightedWords parts={parts} />
  return yaml ? <CodeText text={truncateLine(line.text)} /> : truncateLine(line.text)
}

function InlineRow({ row, side, yaml }: { row: LineRow; side: 'equal' | 'removed' | 'added'; yaml: boolean }) {
  const words = useWordDiff(row)
  const line = side === 'removed' ? row.left : row.right
  if (line === null) return null
  const tone = side === 'equal' ? '' : `is-${side}`
  return (
    <div className="diff-row">
      <i className={tone}>{side === 'added' ? '' : row.left?.number}</i>
      <i className={tone}>{side === 'removed' ? '' : row.right?.number}</i>
      <code className={tone}>
        {side !== 'equal' && <Sign side={side} />}
        <LineText
          line={line}
          parts={side === 'removed' ? words.left : side === 'added' ? words.right : null}
          yaml={yaml}
        />
      </code>
    </div>
  )
}
