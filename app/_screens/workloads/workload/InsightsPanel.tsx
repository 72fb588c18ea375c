'use client'

import { useSharedSearch } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { Insight } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { insightLabels } from '../workloadLabels'

const MAX_OBJECT_LINKS = 4

/** Lists the findings that etcdscope derived for the workload, with links to the affected objects. */
export function InsightsPanel({ cluster, insights }: { cluster: string; insights: readonly Insight[] }) {
  const shared = useSharedSearch()
  return (
    <Panel className="insights-panel" title="Findings" flush>
      <ul className="note-list">
        {insights.length === 0 && <li className="note-none">No findings.</li>}
        {insights.map((insight) => (
          <li key={`${insight.kind} ${insight.message}`}>
            <StatusMark tone={insight.severity === 'warning' ? 'warn' : 'info'} />
            <div>
              <b>{insightLabels[insight.kind]}</b>
              <small>{insight.message}</small>
              <small className="note-links">
                {insight.objects.slice(0, MAX_OBJECT_LINKS).map((object) => (
                  <a key={object.key} className="link" href={objectHref(cluster, { key: object.key }, {}, shared)}>
                    {object.name}
                  </a>
                ))}
                {insight.objects.length > MAX_OBJECT_LINKS && (
                  <span>and {insight.objects.length - MAX_OBJECT_LINKS} more</span>
                )}
              </small>
            </div>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
