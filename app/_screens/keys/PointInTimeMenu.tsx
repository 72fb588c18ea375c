'use client'

import { type FormEvent, useState } from 'react'
import { formatTimestamp } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { Button } from '@/app/_ui/Button'
import { Revision } from '@/app/_ui/Figures'
import type { Cluster } from '@/lib/contract'
import { now, type PointInTime, parseTypedPointInTime, pointInTimeParam } from './pointInTime'
import type { SelectedPoint } from './useSelectedPoint'

interface PointInTimeMenuProps {
  readonly cluster: Cluster | undefined
  readonly shown: SelectedPoint
  readonly onChoose: (point: PointInTime) => void
}

const GAPS_SHOWN = 3

/** Lets the user choose the present, a typed revision or time, or an end of the time range. Lists the latest gaps. */
export function PointInTimeMenu({ cluster, shown, onChoose }: PointInTimeMenuProps) {
  const { span, following, nowMs } = useRange()
  const [typed, setTyped] = useState(shown.point.kind === 'revision' ? shown.point.revision : '')
  const parsed = parseTypedPointInTime(typed, nowMs)
  const submit = (event: FormEvent) => {
    event.preventDefault()
    if (parsed !== null) onChoose(parsed)
  }
  const gaps = (cluster?.gaps ?? []).filter((gap) => gap.epoch === cluster?.epoch).slice(-GAPS_SHOWN)
  return (
    <>
      <form className="moment-form" onSubmit={submit}>
        <label htmlFor="moment-typed">A revision or a time</label>
        <div>
          <span className="field">
            <input
              id="moment-typed"
              value={typed}
              placeholder="12001, 13:20:41, 10 min ago"
              autoComplete="off"
              aria-describedby="moment-read"
              onChange={(event) => setTyped(event.target.value)}
            />
          </span>
          <Button type="submit" tone="ink" disabled={parsed === null}>
            Show
          </Button>
        </div>
        <p id="moment-read" className="dim" role="status">
          {inputHint(parsed, typed, nowMs)}
        </p>
      </form>
      <Choice pressed={shown.point.kind === 'now'} onChoose={() => onChoose(now)} name="Now">
        <Revision value={cluster?.storedRevision ?? null} />
      </Choice>
      <TimeChoice name="Start of the range" ms={span.fromMs} shown={shown} onChoose={onChoose} nowMs={nowMs} />
      {!following && (
        <TimeChoice name="End of the range" ms={span.toMs} shown={shown} onChoose={onChoose} nowMs={nowMs} />
      )}
      {gaps.length > 0 && (
        <div className="moment-gaps">
          <h3>Not recorded</h3>
          {gaps.map((gap) => (
            <p key={`${gap.fromRevision} ${gap.toRevision} ${gap.reason}`}>
              <Revision value={gap.fromRevision} /> to <Revision value={gap.toRevision} />
              <small>{gap.reason}</small>
            </p>
          ))}
        </div>
      )}
    </>
  )
}

function inputHint(parsed: PointInTime | null, typed: string, nowMs: number): string {
  if (typed.trim() === '') return 'Also: now, 2025-11-22 13:20'
  if (parsed === null) return 'Enter a revision or a time'
  if (parsed.kind === 'now') return 'Now'
  return parsed.kind === 'revision' ? `Revision ${parsed.revision}` : `At ${formatTimestamp(parsed.ms, nowMs)}`
}

interface ChoiceProps {
  readonly name: string
  readonly pressed: boolean
  readonly onChoose: () => void
  readonly children: React.ReactNode
}

function Choice({ name, pressed, onChoose, children }: ChoiceProps) {
  return (
    <button type="button" className="menu-item" aria-pressed={pressed} onClick={onChoose}>
      <span>{name}</span>
      <small>{children}</small>
    </button>
  )
}

interface TimeChoiceProps {
  readonly name: string
  readonly ms: number
  readonly nowMs: number
  readonly shown: SelectedPoint
  readonly onChoose: (point: PointInTime) => void
}

function TimeChoice({ name, ms, nowMs, shown, onChoose }: TimeChoiceProps) {
  const point: PointInTime = { kind: 'time', ms: Math.round(ms) }
  return (
    <Choice name={name} pressed={pointInTimeParam(point) === shown.at} onChoose={() => onChoose(point)}>
      {formatTimestamp(ms, nowMs)}
    </Choice>
  )
}
