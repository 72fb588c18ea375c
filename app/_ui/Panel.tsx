import type { ReactNode } from 'react'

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
  return (
    <section className={`panel ${className}`} aria-label={typeof title === 'string' ? title : undefined}>
      <div className="panel-head">
        <h2>{title}</h2>
        {note !== undefined && <small>{note}</small>}
        {actions !== undefined && <div className="panel-actions">{actions}</div>}
      </div>
      <div className={flush ? 'panel-body-flush' : 'panel-body'}>{children}</div>
      {foot !== undefined && <div className="panel-foot">{foot}</div>}
    </section>
  )
}
