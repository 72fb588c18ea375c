'use client'

import { Fragment } from 'react'
import { ChartDialog } from '@/app/_charts/ChartDialog'

const shortcuts = [
  ['Ctrl+K or ⌘K', 'Search, or go to a screen'],
  ['/', 'Search this screen'],
  ['?', 'Show these shortcuts'],
  ['Esc', 'Close a dialog or side panel'],
  ['↑ ↓ Home End', 'In a table or the key tree, select a row'],
  ['Enter', 'Open the selected row'],
  ['← →', 'In a chart, move the cursor. Hold Shift for larger steps'],
  ['+ −', 'In a chart, zoom in or out'],
] as const

export function ShortcutsDialog({ onClose }: { onClose: () => void }) {
  return (
    <ChartDialog title="Keyboard shortcuts" onClose={onClose}>
      <dl className="kv panel-body shortcuts">
        {shortcuts.map(([keys, action]) => (
          <Fragment key={keys}>
            <dt>
              <kbd>{keys}</kbd>
            </dt>
            <dd>{action}</dd>
          </Fragment>
        ))}
      </dl>
    </ChartDialog>
  )
}
