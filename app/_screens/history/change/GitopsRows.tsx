'use client'

import { useApi } from '@/app/_client/useApi'
import { Time } from '@/app/_ui/Figures'
import type { Change, HandEditOutcome, SyncedRevision } from '@/lib/contract'
import { objectHref, screenHref } from '@/lib/contract/plain'
import { syncedParts } from '@/lib/format/operationText'

/** Shows the Argo CD or Flux sync that caused a change, or what became of a manual edit. */
export function GitopsRows({
  cluster,
  change,
}: {
  cluster: string
  change: Pick<Change, 'revision' | 'epoch' | 'key'>
}) {
  const params = { revision: change.revision, epoch: change.epoch, key: change.key ?? undefined }
  const { data } = useApi('gitops', { cluster, ...params })
  if (data?.source == null) return null
  const { source, sync, manual } = data
  return (
    <>
      <dt>{source.tool}</dt>
      <dd>
        {source.kind}{' '}
        {source.key === null ? (
          source.name
        ) : (
          <a className="link" href={objectHref(cluster, { key: source.key }, {})}>
            {source.name}
          </a>
        )}
        {sync !== null &&
          [sync, ...(sync.others ?? [])].map((revision, index) => (
            <span key={index}>
              {index === 0 ? ', synced at ' : ' and '}
              <Synced revision={revision} />
            </span>
          ))}
        {manual !== null && (
          <div>
            <b>Manual edit</b>,{' '}
            {manual.outcome === 'in-effect' ? (
              <a className="link" href={screenHref(cluster, 'workloads/drift')}>
                {outcomes[manual.outcome]}
              </a>
            ) : (
              outcomes[manual.outcome]
            )}
            {manual.revertedAt !== null && (
              <>
                {' '}
                <Time value={manual.revertedAt} />
              </>
            )}
          </div>
        )}
      </dd>
    </>
  )
}

const outcomes: Readonly<Record<HandEditOutcome, string>> = {
  'in-effect': 'still in effect',
  reverted: 'reverted',
  replaced: 'replaced by a later one',
  adopted: 'adopted by a later release',
  unmanaged: 'but the object is no longer managed',
  restoring: 'which restored the managed state',
}

export function Synced({ revision }: { revision: SyncedRevision }) {
  const { commit, url } = revision
  const { noun, short } = syncedParts(revision)
  const text = (
    <span className="mono" title={commit}>
      {short}
    </span>
  )
  return (
    <>
      {noun}{' '}
      {url === null ? (
        text
      ) : (
        <a className="link" href={url} target="_blank" rel="noreferrer">
          {text}
        </a>
      )}
    </>
  )
}
