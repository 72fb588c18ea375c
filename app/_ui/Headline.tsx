'use client'

import type { ReactNode } from 'react'
import { formatTimestamp } from '@/app/_client/format'
import { useShownAsOf } from '@/app/_client/freshness'
import { useConnectivity } from '@/app/_client/live/connectivity'
import { serverNowMs } from '../_client/serverClock'
import { StatusMark, type StatusTone } from './StatusMark'

export interface HeadlineProps {
  readonly tone?: StatusTone | undefined
  /** One sentence that summarizes the screen. */
  readonly sentence: string
  /** Supporting details in secondary text. */
  readonly reasons?: ReactNode
  readonly actions?: ReactNode
  /** Reserves a line for the reasons, so that the layout does not shift when they appear or disappear. */
  readonly reservesLine?: boolean
  /** Cuts off the reasons instead of wrapping them. */
  readonly isOneLine?: boolean
}

export function Headline({ tone, sentence, reasons, actions, reservesLine = false, isOneLine = false }: HeadlineProps) {
  const shownAsOfMs = useShownAsOf()
  const lostAtMs = useConnectivity().asOfMs
  const asOfMs = shownAsOfMs ?? lostAtMs
  return (
    <div className="verdict" data-wide={reservesLine || actions !== undefined} data-one-line={isOneLine}>
      {tone !== undefined && <StatusMark tone={asOfMs === null ? tone : 'unknown'} size={12} />}
      {asOfMs !== null && asOfMs > 0 && <span className="mid">As of {formatTimestamp(asOfMs, serverNowMs())}:</span>}
      <h2>{sentence}</h2>
      {reasons !== undefined && <p title={isOneLine && typeof reasons === 'string' ? reasons : undefined}>{reasons}</p>}
      {actions !== undefined && <div className="verdict-actions">{actions}</div>}
    </div>
  )
}
