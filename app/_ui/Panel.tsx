'use client'

import { createContext, type ReactNode, use, useState } from 'react'
import { Icon } from './Icon'

/**
 * If the value is true, the panels inside show only their titles until the user opens them. The browser's search does not
 * find their text. Never fold evidence against a cause, or the writes that a restore lost.
 */
export const Folded = createContext(false)

export interface PanelProps {
  readonly title: ReactNode
  /** Secondary text next to the title, such as the subject or time range. */
  readonly note?: ReactNode
  /** The legend, links or icon buttons at the right end of the header. */
  readonly actions?: ReactNode
  readonly foot?: ReactNode
  /** Removes the padding, for tables. */
  readonly flush?: boolean
  readonly className?: string
  readonly children: ReactNode
}

/** A titled section about one subject. Do not nest panels. Divide one with a hairline instead. */
export function Panel({ title, note, actions, foot, flush = false, className = '', children }: PanelProps) {
  const isFoldable = use(Folded)
  const [isOpened, setOpened] = useState(false)
  const isOpen = isOpened || !isFoldable
  return (
    <section className={`panel ${className}`} aria-label={typeof title === 'string' ? title : undefined}>
      <div className="panel-head">
        <h2>
          {isFoldable ? (
            <button type="button" className="panel-toggle" aria-expanded={isOpen} onClick={() => setOpened(!isOpen)}>
              <Icon name={isOpen ? 'down' : 'right'} size={14} />
              {title}
            </button>
          ) : (
            title
          )}
        </h2>
        {note !== undefined && <small>{note}</small>}
        {isOpen && actions !== undefined && <div className="panel-actions">{actions}</div>}
      </div>
      {isOpen && <div className={flush ? 'panel-body-flush' : 'panel-body'}>{children}</div>}
      {isOpen && foot !== undefined && <div className="panel-foot">{foot}</div>}
    </section>
  )
}
