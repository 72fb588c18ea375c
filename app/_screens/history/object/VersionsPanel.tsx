'use client'

import { useVirtualizer } from '@tanstack/react-virtual'
import { useMemo, useRef } from 'react'
import { gapLabel } from '@/app/_charts/Overlays'
import { historyGaps } from '@/app/_charts/prepareGaps'
import { formatBytes, formatCount, formatDuration } from '@/app/_client/format'
import { useCluster } from '@/app/_client/queries'
import { serverNowMs } from '@/app/_client/serverClock'
import { useUrlParam } from '@/app/_client/useUrlState'
import { Revision } from '@/app/_ui/Figures'
import type { Change, RemovedChanges } from '@/lib/contract'
import { isKubernetesObject } from '@/lib/core/cluster/resourceLabel'
import { writerOf } from '@/lib/format/author'
import { typeLabelOf } from '@/lib/format/changeLabels'
import { ChangeSummary, ChangeTime, OpMark, unknownManagerReason } from '../change/ChangeParts'
import type { ChangeLogState } from '../log/useLog'
import { isSignificant, prepareVersionRows, shapeOf, type VersionRow } from './prepareVersions'
import type { VersionSelection } from './useVersionSelection'
import { ShapeGlyph } from './VersionTrack'

interface VersionsPanelProps {
  readonly cluster: string
  readonly log: ChangeLogState
  readonly removed: readonly RemovedChanges[]
  readonly selection: VersionSelection
}

const ROW_PX = 58
const noVersions: readonly Change[] = []

/** Lists the versions of the key, newest first. Each can be selected as To or as From. */
export function VersionsPanel({ cluster, log, removed, selection }: VersionsPanelProps) {
  const versions = log.query.data?.items ?? noVersions
  const [allText, setAll] = useUrlParam('versions')
  const unimportant = versions.filter((version) => !isSignificant(version)).length
  const all = allText === 'all' || unimportant === versions.length
  const data = useCluster(cluster).data
  const { ends } = selection
  const rows = useMemo(() => {
    const oldest = versions[versions.length - 1]
    const newest = versions[0]
    if (oldest === undefined || newest === undefined) return []
    const span = { fromMs: Date.parse(oldest.at), toMs: Date.parse(newest.at) + 1 }
    const gaps = historyGaps(data, span, (prefix) => newest.key?.startsWith(prefix) ?? true)
    return prepareVersionRows({ versions, gaps, removed, all, ends })
  }, [versions, data, removed, all, ends])
  const scroller = useRef<HTMLElement>(null)
  const virtual = useVirtualizer({
    count: rows.length,
    getScrollElement: () => scroller.current,
    estimateSize: () => ROW_PX,
    overscan: 8,
    initialRect: { width: 300, height: 480 },
    getItemKey: (index) => rows[index]?.id ?? index,
  })
  const more = log.query.data !== undefined && log.query.data.nextCursor !== null
  return (
    <section className="panel" aria-label="Versions">
      <div className="panel-head">
        <h2>Versions</h2>
        <small>{all ? 'all' : versions.some(isKubernetesObject) ? 'config and metadata' : 'config and events'}</small>
        <div className="panel-actions">
          {unimportant > 0 && unimportant < versions.length && (
            <button type="button" className="link text-xs" onClick={() => setAll(all ? null : 'all', 'replace')}>
              {all ? 'Hide status' : `Show ${formatCount(unimportant)} status`}
            </button>
          )}
        </div>
      </div>
      <section
        ref={scroller}
        className="version-list"
        aria-label="List of versions"
        // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard
        tabIndex={0}
      >
        <div style={{ height: virtual.getTotalSize(), position: 'relative' }}>
          {virtual.getVirtualItems().map((item) => {
            const row = rows[item.index]
            return (
              row !== undefined && (
                <div
                  key={item.key}
                  ref={virtual.measureElement}
                  data-index={item.index}
                  className="lines-placed"
                  style={{ transform: `translateY(${item.start}px)` }}
                >
                  <Row row={row} selection={selection} />
                </div>
              )
            )
          })}
        </div>
      </section>
      {more && (
        <div className="panel-foot">
          {log.olderFailed ? 'Older versions could not be loaded' : `${formatCount(versions.length)} read`}
          <button type="button" className="link" onClick={log.readOlder}>
            {log.olderFailed ? 'Try again' : 'Load older versions'}
          </button>
        </div>
      )}
    </section>
  )
}

function Row({ row, selection }: { row: VersionRow; selection: VersionSelection }) {
  if (row.kind === 'gap') {
    return (
      <div className="version-gap">
        <small>{gapLabel(row.gap, serverNowMs())}</small>
      </div>
    )
  }
  if (row.kind === 'removed') {
    const { changes, fromRevision, toRevision } = row.removed
    return (
      <div className="version-gap">
        <small>
          {changes === 1 ? '1 change' : `${formatCount(changes)} changes`} removed by retention, revision{' '}
          <Revision value={fromRevision} />
          {fromRevision !== toRevision && (
            <>
              {' '}
              to <Revision value={toRevision} />
            </>
          )}
        </small>
      </div>
    )
  }
  if (row.kind === 'absent') {
    return (
      <div className="version-absent">
        <small>Did not exist for {formatDuration(row.forMs)}</small>
      </div>
    )
  }
  const { version } = row
  const { from, to } = selection.ends
  const end = version === to ? 'To' : version === from ? 'From' : null
  return (
    <div className="version" data-end={end?.toLowerCase()}>
      <button
        type="button"
        className="version-main"
        aria-current={version === to ? 'true' : undefined}
        onClick={() => selection.set('to', version, 'push')}
        title="Compare this version with the selected older one"
      >
        <ShapeGlyph shape={shapeOf(version)} />
        <span className="version-what">
          <b>
            {version.op !== 'update' && <OpMark op={version.op} />} <ChangeSummary change={version} />
          </b>
          <small>
            {isKubernetesObject(version) && (
              <>{writerOf(version) ?? <span title={unknownManagerReason(version)}>author unknown</span>}, </>
            )}
            {typeLabelOf(version)}
            {version.op !== 'delete' && `, ${formatBytes(version.valueBytes)}`}
          </small>
        </span>
        <span className="version-when">
          <Revision value={version.revision} />
          <small>
            <ChangeTime change={version} />
          </small>
        </span>
      </button>
      {end === null ? (
        <button
          type="button"
          className="version-from"
          aria-label={`Compare from revision ${version.revision}`}
          onClick={() => selection.set('from', version, 'push')}
        >
          From
        </button>
      ) : (
        <em className="version-end">{end}</em>
      )}
    </div>
  )
}
