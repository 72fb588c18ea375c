'use client'

import { useQuery } from '@tanstack/react-query'
import { request } from '@/app/_client/api'
import { Time } from '@/app/_ui/Figures'
import type { Change } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'

/** Shows the Argo CD or Flux sync that caused a change, or flags the change as a manual edit. */
export function GitopsRows({
  cluster,
  change,
}: {
  cluster: string
  change: Pick<Change, 'revision' | 'epoch' | 'key'>
}) {
  const params = { revision: change.revision, epoch: change.epoch, key: change.key ?? undefined }
  const { data } = useQuery({
    queryKey: ['changes', cluster, 'gitops', params],
    queryFn: ({ signal }) => request('gitops', { cluster, ...params }, signal),
    meta: { everyMs: 15_000 },
  })
  if (data?.source == null) return null
  const { source, sync, manual } = data
  const commit = (
    <span className="mono">{/^[0-9a-f]{40,}$/.test(sync?.commit ?? '') ? sync?.commit.slice(0, 7) : sync?.commit}</span>
  )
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
        {sync !== null && (
          <>
            , synced at commit{' '}
            {sync.url === null ? (
              commit
            ) : (
              <a className="link" href={sync.url} target="_blank" rel="noreferrer">
                {commit}
              </a>
            )}
          </>
        )}
        {manual !== null && (
          <div>
            <b>Manual edit</b>,{' '}
            {manual.revertedAt === null ? (
              'no revert found'
            ) : (
              <>
                reverted <Time value={manual.revertedAt} />
              </>
            )}
          </div>
        )}
      </dd>
    </>
  )
}
