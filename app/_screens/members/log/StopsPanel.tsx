'use client'

import type { RangeParams } from '@/app/_client/api'
import { useApi } from '@/app/_client/useApi'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import { logFacts } from '@/lib/format/logLine'
import { levelTones, stopText } from './prepareLog'
import './log.css'

/** Shows the last log lines before each stop of a member. Renders nothing if no member stopped in the range. */
export function StopsPanel({ cluster, range }: { cluster: string; range: RangeParams }) {
  const query = useApi('logStops', { cluster, ...range })
  if (query.isPending || query.data?.items.length === 0) return null
  return (
    <Panel
      title="Last lines before a stop"
      foot={query.data?.truncated ? 'Only the newest stops are listed.' : undefined}
    >
      {queryState(query, { failed: 'The stops could not be loaded' }) ??
        query.data?.items.map((stop) => (
          <details className="log-stop" key={`${stop.member} ${stop.at} ${stop.outcome}`}>
            <summary>
              <StatusMark tone={stop.outcome === 'signal' ? 'info' : 'critical'} />{' '}
              <span className="mid">
                <Time value={stop.at} />
              </span>{' '}
              {stopText(stop)}
            </summary>
            {stop.lines.length === 0 && <p className="mid">No lines are stored for the day before.</p>}
            <ol>
              {stop.lines.map((line) => (
                <li key={line.id}>
                  <span className="dim">
                    <Time value={line.at} />
                  </span>
                  <span title={line.level}>
                    <StatusMark tone={levelTones[line.level]} size={8} />
                  </span>
                  <div>
                    {line.message} <span className="mid">{logFacts(line)}</span>
                    {line.fields.stack !== undefined && <pre>{line.fields.stack}</pre>}
                  </div>
                </li>
              ))}
            </ol>
          </details>
        ))}
    </Panel>
  )
}
