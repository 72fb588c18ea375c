'use client'

import { Popover } from 'radix-ui'
import { type FormEvent, useMemo, useState } from 'react'
import { formatRange, isRepeatedTime, zoneOffsetMs } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { timeFieldOf } from '@/app/_client/timeField'
import {
  calendarLabel,
  calendarRanges,
  durationLabel,
  MAX_SPAN_MS,
  MIN_SPAN_MS,
  type Range,
  type RangeState,
  type UrlState,
} from '@/app/_client/urlState'
import { chooseTimeZone, type TimeZone, zoneName } from '@/app/_client/useTimeZone'
import { useUrlState } from '@/app/_client/useUrlState'
import { offeredDurations } from '@/lib/core/time/fittedRange'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { Button } from '../Button'
import { Icon } from '../Icon'
import { Segmented } from '../Segmented'
import { TimeInput } from '../TimeInput'

export function rangeLabel(state: RangeState, nowMs: number): string {
  const period = calendarLabel(state.range, nowMs)
  if (period !== undefined && state.zoom === null) return period
  const span = state.zoom ?? (state.range.kind === 'absolute' ? state.range : null)
  if (span === null) return state.range.kind === 'relative' ? durationLabel(state.range.duration) : ''
  return formatRange(span, nowMs)
}

const recentRanges = offeredDurations.map(
  (duration) => [durationLabel(duration), { kind: 'relative', duration }] as const,
)
const HOUR_MS = 3_600_000

/** One name for the zone would mislabel an end of a range in which the clocks change. */
const hasOneOffset = ({ fromMs, toMs }: TimeSpan) =>
  zoneOffsetMs(fromMs) === zoneOffsetMs(toMs) && !isRepeatedTime(toMs)

export function RangePicker({ zone }: { zone: TimeZone }) {
  const [, update] = useUrlState()
  const range = useRange()
  const { state } = range
  const hour = Math.floor(range.span.toMs / HOUR_MS)
  const localName = useMemo(() => zoneName('local', hour * HOUR_MS), [hour])
  const zones = [
    { value: 'local', label: `Local (${localName})` },
    { value: 'utc', label: 'UTC' },
  ] as const
  const [open, setOpen] = useState(false)
  const choose = (change: Partial<UrlState>) => {
    update({ zoom: null, ...change })
    setOpen(false)
  }
  const choiceOf = ([label, offered]: readonly [string, Range]) => (
    <button
      key={label}
      type="button"
      className="menu-item"
      aria-pressed={range.isChosen && rangeLabel(state, range.nowMs) === label}
      onClick={() => choose({ range: offered })}
    >
      {label}
    </button>
  )
  return (
    <Popover.Root open={open} onOpenChange={setOpen}>
      <Popover.Trigger asChild>
        <button type="button" className="btn range-btn" data-tone="plain">
          <Icon name="clock" size={14} />
          {!range.isChosen && <span className="dim range-auto">Auto</span>}
          <span className="range-long">{rangeLabel(state, range.nowMs)}</span>
          <span className="range-short" aria-hidden="true">
            {state.zoom === null && state.range.kind === 'relative'
              ? state.range.duration
              : rangeLabel(state, range.nowMs)}
          </span>
          <span className="dim">{zone === 'utc' ? 'UTC' : hasOneOffset(range.span) ? localName : 'Local'}</span>
          <Icon name="down" size={14} />
        </button>
      </Popover.Trigger>
      <Popover.Portal>
        <Popover.Content className="menu range-menu" align="end" sideOffset={4} collisionPadding={8} aria-label="Range">
          <div className="range-choices">
            <div>
              <button
                type="button"
                className="menu-item"
                aria-pressed={!range.isChosen}
                onClick={() => choose({ range: null })}
              >
                Auto: fit the data
              </button>
              {calendarRanges(range.nowMs).map(choiceOf)}
            </div>
            <div>{recentRanges.map(choiceOf)}</div>
          </div>
          <div className="range-form">
            <Segmented label="Time zone" value={zone} options={zones} onChange={chooseTimeZone} />
          </div>
          <AbsoluteRange
            key={zone}
            span={range.span}
            onChoose={(fromMs, toMs) => choose({ range: { kind: 'absolute', fromMs, toMs }, pausedAtMs: null })}
          />
        </Popover.Content>
      </Popover.Portal>
    </Popover.Root>
  )
}

interface AbsoluteProps {
  readonly span: TimeSpan
  readonly onChoose: (fromMs: number, toMs: number) => void
}

function AbsoluteRange({ span, onChoose }: AbsoluteProps) {
  const [from, setFrom] = useState(() => timeFieldOf(span.fromMs))
  const [to, setTo] = useState(() => timeFieldOf(span.toMs))
  const lengthMs = to.ms - from.ms
  const valid = lengthMs >= MIN_SPAN_MS && lengthMs <= MAX_SPAN_MS
  const submit = (event: FormEvent) => {
    event.preventDefault()
    if (valid) onChoose(from.ms, to.ms)
  }
  return (
    <form className="range-form" onSubmit={submit}>
      <div className="range-end">
        From
        <TimeInput label="From" value={from} onChange={setFrom} />
      </div>
      <div className="range-end">
        To
        <TimeInput label="To" value={to} onChange={setTo} />
      </div>
      <Button type="submit" tone="ink" disabled={!valid}>
        Apply
      </Button>
      {!valid && (
        <p className="dim">
          {Number.isNaN(lengthMs)
            ? 'Enter both dates and times.'
            : lengthMs > MAX_SPAN_MS
              ? 'A range can cover at most five years.'
              : 'The end must be after the start.'}
        </p>
      )}
    </form>
  )
}
