import type { ReactNode } from 'react'

interface Props {
  readonly title: string
  /** What the chart shows, in words. */
  readonly summary?: string | undefined
  /** The legend and the controls. */
  readonly children?: ReactNode
}

export function TrackHead({ title, summary, children }: Props) {
  return (
    <div className="track-head">
      <h2>{title}</h2>
      <p title={summary}>{summary}</p>
      {children}
    </div>
  )
}
