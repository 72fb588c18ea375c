'use client'

import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Bytes, Count, Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { ShareBar } from '@/app/_ui/QuotaBar'
import { queryState } from '@/app/_ui/States'
import { screenHref } from '@/lib/contract/plain'
import { exactBytes, formatBytes, formatCount } from '@/lib/format/units'

interface GrowthPanelProps {
  readonly cluster: string
  /** Adds the cluster name to the title, for pages that show several clusters. */
  readonly named?: boolean
  readonly rows?: number
  readonly className?: string
}

/** Shows the size of the live keys of each resource, and what it added to the database in the time range. */
export function GrowthPanel({ cluster, named = false, rows = 8, className = '' }: GrowthPanelProps) {
  const { params, span, nowMs } = useRange()
  const shared = useSharedSearch()
  // The range can end in the future, as it does for an active alert. Nothing is recorded there yet, so use "now".
  const to = Number(params.to) >= nowMs ? 'now' : toTimeParam(params.to)
  const query = useApi('growth', { cluster, by: 'resource', limit: rows, from: toTimeParam(params.from), to })
  const { data } = query
  const maxGrowth = Math.max(1, ...(data?.items ?? []).map(({ addedBytes }) => Math.abs(addedBytes)))
  return (
    <Panel
      title={named ? `Database growth of ${cluster}` : 'Database growth'}
      note={
        data?.from.at == null || Date.parse(data.from.at) <= span.fromMs ? (
          'in this range'
        ) : (
          <>
            since <Time value={data.from.at} as="moment" />
          </>
        )
      }
      foot={
        data && (
          <span>
            Size is that of the {to === 'now' ? 'present values' : 'values at the end of the range'}. Growth includes
            overwritten and deleted values. After a compaction, their share is estimated from the size of the file.
            {data.items.some(({ since, isUnknown }) => since ?? isUnknown) &&
              ' Unknown: retention removed the versions of that time.'}
            {data.total > data.items.length &&
              ` ${data.items.length} of ${formatCount(data.total)} resources are listed.`}
          </span>
        )
      }
      flush
      className={className}
    >
      {queryState(query, {
        failed: 'The growth could not be loaded',
        isEmpty: data?.items.length === 0,
        empty: { title: 'Nothing is recorded yet' },
      }) ?? (
        <table className="plain-table growth">
          <thead>
            <tr>
              <th scope="col">Resource</th>
              <th scope="col" className="num">
                Keys
              </th>
              <th scope="col" className="num">
                Size
              </th>
              <th scope="col" className="num">
                Grew by
              </th>
            </tr>
          </thead>
          <tbody>
            {data?.items.map(({ label, keys, bytes, grownBytes, overwrittenBytes, addedBytes, since, isUnknown }) => (
              <tr key={label}>
                <td title={label}>
                  <a className="link" href={screenHref(cluster, 'history', { resource: label, noise: '1' }, shared)}>
                    {label === '' ? 'no resource' : label}
                  </a>
                </td>
                <td className="num">
                  <Count value={isUnknown ? null : keys} />
                </td>
                <td className="num">
                  <Bytes value={isUnknown ? null : bytes} />
                </td>
                {since || isUnknown ? (
                  <td className="num dim wraps">
                    unknown
                    {overwrittenBytes > 0 && (
                      <small className="whitespace-nowrap">{formatBytes(overwrittenBytes)} overwritten</small>
                    )}
                    {since && (
                      <small className="whitespace-nowrap">
                        {formatGrowth(grownBytes)} since <Time value={since.at} as="moment" />
                      </small>
                    )}
                  </td>
                ) : (
                  <td className="num wraps">
                    <div className="growth-by">
                      <ShareBar share={Math.max(0, addedBytes) / maxGrowth} />
                      <span title={exactBytes(addedBytes)}>{formatGrowth(addedBytes)}</span>
                    </div>
                    {overwrittenBytes > 0 && (
                      <small className="dim whitespace-nowrap">{formatBytes(overwrittenBytes)} overwritten</small>
                    )}
                  </td>
                )}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </Panel>
  )
}

/** Converts epoch milliseconds to ISO 8601, because the growth API reads a plain number as a revision. */
const toTimeParam = (bound: string) => (/^\d+$/.test(bound) ? new Date(Number(bound)).toISOString() : bound)

const formatGrowth = (bytes: number) =>
  bytes === 0 ? '0 B' : `${bytes > 0 ? '+' : '−'}${formatBytes(Math.abs(bytes))}`
