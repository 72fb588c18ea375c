import type { ReactNode } from 'react'
import type { MarkKind } from '../_charts/prepareMarks'

/** Each kind has its own silhouette, so that it needs neither a letter nor a colour. */
const symbols: Readonly<Record<MarkKind, ReactNode>> = {
  leader: <path d="M8.2 1 2.8 7.9h3.5L5.6 13l5.6-7.1H7.6z" fill="currentColor" strokeWidth="0.8" />,
  planned: <path d="M2 4.5h9.5M9 2l2.5 2.5L9 7M12 9.5H2.5M5 7 2.5 9.5 5 12" />,
  unknown: <path d="M4.4 4.7a2.6 2.6 0 1 1 4 2.2C7.5 7.5 7 7.9 7 9M7 11.7v.1" />,
  restart: <path d="M7 1.75V7M4.2 3.7a4.6 4.6 0 1 0 5.6 0" />,
  defrag: <path d="M1.5 4.5 4 7 1.5 9.5M12.5 4.5 10 7l2.5 2.5M7 2.5v9" />,
  snapshot: <path d="M1.75 4.5h2.5l1-1.75h3.5l1 1.75h2.5v7H1.75zM8.5 7.75a1.5 1.5 0 1 1-3 0 1.5 1.5 0 0 1 3 0" />,
  expiry: <path d="M3.5 2h7v1.5L7 7l3.5 3.5V12h-7v-1.5L7 7 3.5 3.5z" />,
  compaction: (
    <path d="M4.7 9 10.5 1.75M9.3 9 3.5 1.75M5.3 10.5a1.7 1.7 0 1 1-3.4 0 1.7 1.7 0 0 1 3.4 0M12.1 10.5a1.7 1.7 0 1 1-3.4 0 1.7 1.7 0 0 1 3.4 0" />
  ),
  rollout: <path d="M7 9.5V2M3.75 5.25 7 2l3.25 3.25M3 12h8" />,
  edit: <path d="M7 2.5 10.5 8.5h-7z" fill="currentColor" strokeWidth="0.8" />,
}

/** The symbol of a marker on a time axis. Merged markers show their count. */
export function MarkTag({ kind, count = 1 }: { kind: MarkKind; count?: number }) {
  return (
    <b className="mark-tag" data-kind={kind} data-count={count > 1 ? count : undefined} aria-hidden="true">
      <svg
        viewBox="0 0 14 14"
        fill="none"
        stroke="currentColor"
        strokeWidth="1.4"
        strokeLinecap="round"
        strokeLinejoin="round"
        aria-hidden="true"
      >
        {symbols[kind]}
      </svg>
    </b>
  )
}
