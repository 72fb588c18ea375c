'use client'

import { Command } from 'cmdk'
import { useEffect, useRef, useState } from 'react'
import { problemMessage } from '@/app/_client/apiProblem'
import { goTo } from '@/app/_client/navigation'
import { Icon } from '../Icon'
import { usePaletteResults } from './usePaletteResults'

interface PaletteProps {
  readonly open: boolean
  readonly onOpenChange: (open: boolean) => void
  readonly cluster: string | null
}

/** The delay between the last keystroke and the search request. */
const DEBOUNCE_MS = 120

/** The Ctrl+K search dialog. The first result is preselected, so that Enter opens it. */
export function CommandPalette({ open, onOpenChange, cluster }: PaletteProps) {
  const [text, setText] = useState('')
  const debounced = useDebounced(text.trim())
  const { groups, isSearching, error } = usePaletteResults(open, cluster, text.trim(), debounced)
  const [first] = groups.flatMap(({ items }) => items)
  const [chosen, choose] = useState('')
  const hasMoved = useRef(false)
  // If Enter is pressed while results are loading, the first result opens when they arrive.
  const [goesToFirst, setGoesToFirst] = useState(false)
  const ids = groups.flatMap(({ items }) => items.map(({ id }) => id))
  const go = (href: string) => {
    onOpenChange(false)
    setText('')
    goTo(href)
    // The dialog restores the focus when it has closed, and the element that had it may be gone.
    setTimeout(
      () => document.activeElement === document.body && document.getElementById('main')?.focus({ preventScroll: true }),
    )
  }
  useEffect(() => {
    if (!goesToFirst || isSearching) return
    setGoesToFirst(false)
    if (first !== undefined) go(first.href)
  })
  return (
    <Command.Dialog
      open={open}
      onOpenChange={onOpenChange}
      label="Search or jump to"
      shouldFilter={false}
      // Results arrive in batches. Keep the top result selected until the user moves the selection.
      value={isSearching ? '' : ids.includes(chosen) ? chosen : (first?.id ?? '')}
      onValueChange={(id) => {
        // Ignore cmdk's automatic selection of whichever result arrived first.
        if (hasMoved.current) choose(id)
      }}
      onPointerMove={() => {
        hasMoved.current = true
      }}
      overlayClassName="scrim"
      contentClassName="palette"
    >
      <div className="palette-input">
        <Icon name="search" />
        <Command.Input
          value={text}
          onValueChange={(next) => {
            setText(next)
            choose('')
            setGoesToFirst(false)
            hasMoved.current = false
          }}
          onKeyDown={(event) => {
            if (event.key === 'Enter' && isSearching) setGoesToFirst(true)
            if (event.key.startsWith('Arrow')) hasMoved.current = true
          }}
          placeholder="An object, a key, a revision, a screen, a setting, a rule"
        />
      </div>
      {error !== null && !isSearching && (
        <p role="alert">Objects, keys and incidents could not be searched: {problemMessage(error)}</p>
      )}
      <Command.List>
        {groups.map(({ heading, items }) => (
          <Command.Group key={heading} heading={heading}>
            {items.map((item) => (
              <Command.Item key={item.id} value={item.id} data-faded={item.faded} onSelect={() => go(item.href)}>
                <Icon name={item.icon} />
                <span className={item.mono === true ? 'mono' : undefined}>{item.label}</span>
                <small>{item.note}</small>
              </Command.Item>
            ))}
          </Command.Group>
        ))}
      </Command.List>
      {isSearching ? <p role="status">Searching…</p> : first === undefined && <p>Nothing found for “{text}”.</p>}
    </Command.Dialog>
  )
}

function useDebounced(text: string): string {
  const [debounced, setDebounced] = useState(text)
  useEffect(() => {
    const timer = setTimeout(() => setDebounced(text), DEBOUNCE_MS)
    return () => clearTimeout(timer)
  }, [text])
  return debounced
}
