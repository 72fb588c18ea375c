'use client'

import { endpointHref } from '@/app/_client/api'
import { useCluster } from '@/app/_client/queries'
import { useMayUnseal } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'
import { Button } from '@/app/_ui/Button'
import { Panel } from '@/app/_ui/Panel'
import { download } from '@/app/_ui/SaveButton'
import { queryState } from '@/app/_ui/States'
import { beganWithRestore, type Incident, type LostOutcome, type LostWrites, objectHref } from '@/lib/contract/plain'
import { lostOutcomeLabels, lostWritesSummary } from '@/lib/format/recovery/lostWrites'
import { formatCount } from '@/lib/format/units'
import { Lines } from '../members/ProcedureList'

const formatLabels = { yaml: 'Manifest', 'txn-script': 'etcdctl script' } as const

/** What the restore of an incident lost and the cluster still lacks, with the file of `etcdscope export --lost`. */
export function LostWritesPanel({ cluster, incident }: { cluster: string; incident: Incident }) {
  const epochs = useCluster(cluster).data?.epochs ?? []
  const [fromMs, toMs] = [Date.parse(incident.from), incident.to === null ? Infinity : Date.parse(incident.to)]
  const started = epochs.findLastIndex(
    (epoch) => beganWithRestore(epoch) && fromMs <= Date.parse(epoch.startedAt) && Date.parse(epoch.startedAt) <= toMs,
  )
  // For the last restore, the server selects the epoch, because it can skip that of a wipe.
  const isLast = started === epochs.findLastIndex(beganWithRestore)
  const epoch = isLast ? undefined : epochs[started - 1]?.epoch
  const query = useApi('lostWrites', started < 1 ? null : { cluster, epoch })
  const mayUnseal = useMayUnseal()
  if (started < 1) return null
  const lost = query.data
  const sealedFormats = (mayUnseal && lost?.sealedFormats) || []
  const save = (format: LostWrites['formats'][number], unseal?: 'true') =>
    download(endpointHref('export', { cluster, lost: 'true', epoch, format, unseal }))
  return (
    <Panel
      title="Lost writes"
      note="compared with the cluster now"
      actions={lost?.formats
        .filter((format) => !sealedFormats.includes(format))
        .map((format) => (
          <Button key={format} icon="download" onClick={() => save(format)}>
            {formatLabels[format]}
          </Button>
        ))}
    >
      {lost === undefined ? (
        queryState(query, { failed: 'The lost writes could not be loaded' })
      ) : (
        <div className="maintenance">
          <b>{lostWritesSummary(lost)}</b>
          {sealedFormats.length > 0 && (
            <p>
              The file with credentials also brings back the sealed keys under “{lostOutcomeLabels.unavailable}”. The
              operator log records its download.
            </p>
          )}
          {sealedFormats.map((format) => (
            <div key={format} className="flex flex-wrap gap-2">
              <Button icon="download" tone="ink" onClick={() => save(format, 'true')}>
                {formatLabels[format]} with credentials
              </Button>
              <Button icon="download" onClick={() => save(format)}>
                {formatLabels[format]} without them
              </Button>
            </div>
          ))}
          {[...new Set(lost.items.map(({ outcome }) => outcome))].map((outcome) => (
            <Outcome key={outcome} cluster={cluster} lost={lost} outcome={outcome} />
          ))}
          <Lines lines={lost.notes} />
        </div>
      )}
    </Panel>
  )
}

/** A longer list starts closed, so that the cause stays in view. */
const maxOpenItems = 5

function Outcome({ cluster, lost, outcome }: { cluster: string; lost: LostWrites; outcome: LostOutcome }) {
  const items = lost.items.filter((one) => one.outcome === outcome)
  const count = lost.counts[outcome]
  return (
    <details open={outcome !== 'automatic' && count <= maxOpenItems}>
      <summary>
        {lostOutcomeLabels[outcome]}: {formatCount(count)}
      </summary>
      <ul>
        {items.map((item) => (
          <li key={item.key ?? item.keyBase64}>
            <a className="link mono underline" href={objectHref(cluster, item, {})}>
              {item.name}
            </a>
            {item.reason !== null && `: ${item.reason}`}
          </li>
        ))}
        {count > items.length && <li>and {formatCount(count - items.length)} more</li>}
      </ul>
    </details>
  )
}
