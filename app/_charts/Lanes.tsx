'use client'

import { useMemo, useState } from 'react'
import { MarkTag } from '../_ui/MarkTag'
import { ChartDialog } from './ChartDialog'
import { useChartScope } from './ChartScope'
import type { ChartTable } from './chartTable'
import { Swatch } from './Legend'
import { useMarks } from './MarkLegend'
import { GapLayer, MarkLayer } from './Overlays'
import { PlotArea } from './PlotArea'
import { fillOf, intervalLabel, type LaneState, laneStateLabel, prepareLanes } from './prepareLanes'
import { type ChartMark, countLike, placeMarks } from './prepareMarks'
import { Tracks } from './Tracks'
import { useWidth } from './useWidth'
import { ZoomButtons } from './ZoomButtons'

export interface LaneLink {
  readonly href: string
  /** The start of the lane's name that may be cut, such as its namespace. */
  readonly prefix: string
  /** The text at the lane's end, and the state that gives it its colour. */
  readonly end: string
  readonly endState: string
  /** Adds to the state under the pointer. */
  readonly detailAt: (ms: number) => string | null
}

export interface LanesProps {
  readonly label: string
  readonly states: readonly LaneState[]
  /** The member IDs in display order, which also determines their colours. */
  readonly order: readonly string[]
  readonly onOpenMark?: ((mark: ChartMark) => void) | undefined
  readonly onPick?: ((ms: number) => void) | undefined
  readonly selectedMarkId?: string | null | undefined
  /** The title of the marker row, such as "Term". Null omits the row. */
  readonly markTitle?: string | null | undefined
  /** The time that the texts at the end of the lanes describe, such as "now". It is shown in the marker row. */
  readonly endTitle?: string | undefined
  /** Describes the lanes that are not members, by lane ID. */
  readonly links?: ReadonlyMap<string, LaneLink> | undefined
  /** The caption next to a marker, such as "term 118". */
  readonly markCaption?: ((mark: ChartMark) => string) | undefined
}

/** One lane per member: a filled bar for leader, a line for follower, and hatching for down. */
export function Lanes(props: LanesProps) {
  const [isEnlarged, setEnlarged] = useState(false)
  return (
    <>
      <LaneRows {...props} onEnlarge={() => setEnlarged(true)} />
      {isEnlarged && (
        <ChartDialog title={props.label} actions={<ZoomButtons />} onClose={() => setEnlarged(false)}>
          <div className="panel-body">
            <Tracks>
              <LaneRows {...props} />
            </Tracks>
          </div>
        </ChartDialog>
      )}
    </>
  )
}

function LaneRows(props: LanesProps & { readonly onEnlarge?: () => void }) {
  const { label, states, order, onOpenMark, onPick, selectedMarkId, markTitle, markCaption, links } = props
  const { scale, gaps } = useChartScope()
  const lanes = useMemo(() => prepareLanes(states, order, scale, gaps), [states, order, scale, gaps])
  const [ref, width] = useWidth<HTMLDivElement>()
  return (
    <div className="lanes">
      {markTitle !== null && (
        <MarkRow
          title={markTitle ?? ''}
          endTitle={props.endTitle}
          caption={markCaption}
          onOpen={onOpenMark}
          selectedId={selectedMarkId}
          width={width}
        />
      )}
      <div className="lanes-names">
        {lanes.map((lane) => (
          <div key={lane.id} className="lane-name" title={lane.name}>
            {links ? (
              <LinkedName name={lane.name} link={links.get(lane.id)} />
            ) : (
              <>
                <Swatch {...lane.appearance} />
                <span className="mono">{lane.name}</span>
              </>
            )}
          </div>
        ))}
      </div>
      <PlotArea
        label={label}
        table={() => statesTable(states, links ? 'name' : 'member')}
        className="lanes-area"
        onPick={onPick}
        onEnlarge={props.onEnlarge}
        tooltip={(ms) =>
          lanes.map(({ id, name, appearance }) => {
            const interval = states.findLast(
              (one) => one.memberId === id && Date.parse(one.from) <= ms && ms <= Date.parse(one.to),
            )
            const reading = [interval && intervalLabel(interval), links?.get(id)?.detailAt(ms)]
              .filter(Boolean)
              .join(', ')
            return (
              <p key={id}>
                {!links && <Swatch {...appearance} />}
                <span>{name}</span>
                <b>{reading || (links ? '–' : 'no data')}</b>
              </p>
            )
          })
        }
      >
        <div className="plot-measure" ref={ref} />
        <GapLayer widthPx={width} />
        <MarkLayer widthPx={width} selectedId={selectedMarkId} />
        {lanes.map((lane) => (
          <div key={lane.id} className="lane" style={{ ['--lane-color' as string]: lane.appearance.color }}>
            {lane.segments.map((segment) => (
              <div
                key={`${segment.from}-${segment.state}`}
                className="lane-segment"
                data-state={segment.state}
                data-partial={fillOf(segment, width) < 1 || undefined}
                role="img"
                aria-label={segment.label}
                style={{
                  left: `${segment.from * 100}%`,
                  width: `${segment.width * 100}%`,
                  ['--fill' as string]: fillOf(segment, width),
                }}
              >
                <SegmentCaption caption={segment.caption} widthPx={segment.width * width} />
              </div>
            ))}
          </div>
        ))}
      </PlotArea>
      <div className="lanes-ends">
        {lanes.map((lane) => (
          <div
            key={lane.id}
            className="lane-end"
            title={lane.holder}
            data-state={links?.get(lane.id)?.endState ?? lane.now}
          >
            <bdi>
              {order.length > 0 && !order.includes(lane.id) && lane.now === null
                ? 'removed'
                : (links?.get(lane.id)?.end ?? lane.holder ?? laneStateLabel(lane.now))}
            </bdi>
          </div>
        ))}
      </div>
    </div>
  )
}

function LinkedName({ name, link }: { name: string; link: LaneLink | undefined }) {
  const prefix = link?.prefix ?? ''
  return (
    <a className="link" href={link?.href} aria-label={name}>
      {prefix !== '' && (
        <bdi className="lane-prefix">
          <bdi dir="ltr">{prefix}</bdi>
        </bdi>
      )}
      <bdi>{name.slice(prefix.length)}</bdi>
    </a>
  )
}

const statesTable = (states: readonly LaneState[], subject: string): ChartTable => ({
  heads: [subject, 'state', 'term', 'from', 'to'],
  rows: states.map((row) => [row.name, intervalLabel(row), row.term, row.from, row.to]),
})

/** The mean character width of a bar's caption, and the padding at its ends. */
const CHAR_PX = 5.8
const ENDS_PX = 16

/** Shows the full caption if it fits, else its first word, else nothing. It never truncates a word. */
function SegmentCaption({ caption, widthPx }: { caption: string; widthPx: number }) {
  const fitting = [caption, caption.split(/,? /)[0] ?? ''].find((some) => some.length * CHAR_PX + ENDS_PX <= widthPx)
  return fitting === undefined || fitting === '' ? null : <em>{fitting}</em>
}

interface MarkRowProps {
  readonly title: string
  readonly endTitle: string | undefined
  readonly caption: ((mark: ChartMark) => string) | undefined
  readonly onOpen: ((mark: ChartMark) => void) | undefined
  readonly selectedId: string | null | undefined
  readonly width: number
}

/** A caption needs this much free space to the right of its marker. */
const CAPTION_PX = 74

function MarkRow({ title, endTitle, caption, onOpen, selectedId, width }: MarkRowProps) {
  const { scale } = useChartScope()
  const placed = placeMarks(useMarks().shown, scale, width)
  return (
    <>
      <div className="lane-name dim lanes-mark-title">{title}</div>
      <div className="lanes-marks">
        {placed.map(({ mark, position, merged: together }, index) => {
          const next = placed[index + 1]?.position ?? 1.1
          const fits = (Math.min(next, 1.02) - position) * width > CAPTION_PX
          const label = together.map((one) => one.label).join('\n')
          const chosen = together.some((one) => one.id === selectedId)
          return (
            <button
              key={mark.id}
              type="button"
              className="lanes-mark"
              aria-pressed={chosen}
              title={label}
              style={{ left: `${position * 100}%` }}
              onClick={() => onOpen?.(mark)}
            >
              <MarkTag kind={mark.kind} count={countLike(mark, together)} />
              {fits && caption !== undefined && <em>{caption(mark)}</em>}
              <span className="visually-hidden">{label}</span>
            </button>
          )
        })}
      </div>
      <div>{endTitle !== undefined && <div className="lanes-end-title">{endTitle}</div>}</div>
    </>
  )
}
