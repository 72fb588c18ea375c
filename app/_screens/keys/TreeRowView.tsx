import type { ReactNode } from 'react'
import { problemMessage } from '@/app/_client/apiProblem'
import { formatShare, plural } from '@/app/_client/format'
import type { EscapedText } from '@/app/_client/keyName'
import { Bytes, Count, Revision } from '@/app/_ui/Figures'
import { Icon } from '@/app/_ui/Icon'
import { ShareBar } from '@/app/_ui/QuotaBar'
import { uncertainKeyMeaning } from '@/lib/format/estimatedTime'
import { leaseHex } from '@/lib/format/leaseHex'
import type { TreeRow } from './prepareTree'

interface TreeRowViewProps {
  readonly row: TreeRow
  readonly domId: string
  readonly active: boolean
  readonly selected: boolean
  readonly topPx: number
  readonly onChoose: () => void
}

export function TreeRowView({ row, domId, active, selected, topPx, onChoose }: TreeRowViewProps) {
  const indent = { paddingLeft: `calc(var(--panel-pad) + ${(row.depth - 1) * 16}px)` }
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: the enclosing tree handles the keyboard
    <div
      id={domId}
      role="treeitem"
      tabIndex={-1}
      className="key-row"
      data-kind={row.kind}
      data-active={active}
      aria-level={row.depth}
      aria-posinset={row.position}
      aria-setsize={row.siblings}
      aria-selected={row.kind === 'key' ? selected : undefined}
      aria-expanded={row.kind === 'branch' ? row.open : undefined}
      style={{ transform: `translateY(${topPx}px)` }}
      onMouseDown={keepFocus}
      onClick={onChoose}
    >
      {'node' in row ? <NodeCells row={row} indent={indent} /> : <NoteCell row={row} indent={indent} />}
    </div>
  )
}

/** Keeps DOM focus on the tree, which references the active row through `aria-activedescendant`. */
function keepFocus(event: React.MouseEvent<HTMLElement>) {
  event.preventDefault()
  event.currentTarget.closest<HTMLElement>('[role=tree]')?.focus({ preventScroll: true })
}

type Indent = { readonly paddingLeft: string }

function NodeCells({ row, indent }: { row: TreeRow & { kind: 'branch' | 'key' }; indent: Indent }) {
  const { node } = row
  const share = `${formatShare(node.share)} of the size of its prefix`
  return (
    <>
      <span className="key-name" style={indent}>
        {row.kind === 'branch' ? <Icon name="right" size={14} /> : <i className="key-leaf" />}
        <NameText name={node.label} />
        {node.kind === 'key' && node.leaseId !== null && (
          <span className="key-lease" title={`Expires with lease ${leaseHex(node.leaseId)}`}>
            lease
          </span>
        )}
        {node.isUncertain && (
          <span className="key-lease" title={uncertainKeyMeaning}>
            uncertain
          </span>
        )}
      </span>
      <span data-column="keys">{node.kind === 'branch' && <Count value={node.count} />}</span>
      <span data-column="bytes">
        <Bytes value={node.valueBytes} />
      </span>
      <span data-column="share" title={share}>
        <ShareBar share={node.share} />
      </span>
      <span data-column="revision">
        {node.kind === 'key' && !node.isUncertain && <Revision value={node.modRevision} />}
      </span>
    </>
  )
}

/** Flags a name that contains escapes, because the displayed text then differs from the key. */
export function NameText({ name }: { name: EscapedText }) {
  if (name.text === '') return <span className="dim">the prefix itself is a key</span>
  return (
    <>
      <code title={name.text}>{name.text}</code>
      {name.escaped && (
        <abbr className="key-escaped" title="Not plain text: bytes and invisible characters are shown as escapes">
          bytes
        </abbr>
      )}
    </>
  )
}

function NoteCell({ row, indent }: { row: Exclude<TreeRow, { kind: 'branch' | 'key' }>; indent: Indent }): ReactNode {
  return (
    <span className="key-name key-note" style={indent}>
      <i className="key-leaf" />
      {row.kind === 'loading' && <span className="dim">Loading</span>}
      {row.kind === 'failed' && (
        <span>
          {problemMessage(row.error)} <b className="link">Try again</b>
        </span>
      )}
      {row.kind === 'more' && (
        <span>
          The first {plural(row.shown, 'name')}
          {row.sorted ? ' by key, sorted' : ''}. <b className="link">Show 1,000 more</b>
        </span>
      )}
    </span>
  )
}
