'use client'

import { plural } from '@/app/_client/format'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Revision } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { Status, type StatusTone } from '@/app/_ui/StatusMark'
import type { WorkloadResponse } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'

type Config = WorkloadResponse['config'][number]

const staleness = ({ stale }: Config): { readonly tone: StatusTone; readonly word: string } =>
  stale === null
    ? { tone: 'unknown', word: 'unknown' }
    : stale
      ? { tone: 'warn', word: 'stale' }
      : { tone: 'ok', word: 'same' }

const staleFirst = (a: Config, b: Config) => Number(b.stale === true) - Number(a.stale === true)

/** Shows the configuration version that each container started with, and whether it is still current. */
export function ConfigPanel({ cluster, config }: { cluster: string; config: readonly Config[] }) {
  const shared = useSharedSearch()
  const containers = new Set(config.map(({ container }) => container))
  const [only] = containers
  const note = containers.size === 1 ? `container ${only}` : `${containers.size} containers`
  return (
    <Panel title="Config at start" note={note} foot="Inferred from container start times and write times" flush>
      <table className="plain-table config-table">
        <thead>
          <tr>
            <th>Object</th>
            <th className="num">Revision at start</th>
            <th>Now</th>
          </tr>
        </thead>
        <tbody>
          {[...config].sort(staleFirst).map((one) => {
            const { tone, word } = staleness(one)
            const revisions = { from: one.revisionAtStart ?? undefined, to: one.currentRevision ?? undefined }
            const differs = one.revisionAtStart !== one.currentRevision
            const pods = one.stale === true ? `${one.stalePods} of ${one.pods} pods` : plural(one.pods, 'pod')
            return (
              <tr key={`${one.container} ${one.key}`} title={one.reason}>
                <td>
                  <a href={objectHref(cluster, { key: one.key }, differs ? revisions : {}, shared)} title={one.name}>
                    {one.name}
                  </a>
                  <small>
                    {one.kind}
                    {containers.size > 1 ? `, ${one.container}` : ''}, {pods}
                  </small>
                </td>
                <td className="num">
                  {one.revisionAtStart === null ? (
                    <span className="dim">none</span>
                  ) : (
                    <Revision value={one.revisionAtStart} />
                  )}
                  {differs && one.currentRevision !== null && (
                    <small>
                      now <Revision value={one.currentRevision} />
                    </small>
                  )}
                  {differs && one.currentRevision === null && <small>deleted since</small>}
                </td>
                <td>
                  <Status tone={tone}>{word}</Status>
                </td>
              </tr>
            )
          })}
        </tbody>
      </table>
    </Panel>
  )
}
