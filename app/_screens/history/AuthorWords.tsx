'use client'

import type { Change } from '@/lib/contract'
import { personOf, writerOf } from '@/lib/words/author'
import { useAuthor } from './useAuthor'

/** " by alice with kubectl", and for whom, where a controller did it for somebody. */
export function AuthorWords({ cluster, change }: { cluster: string; change: Change }) {
  const writer = writerOf(change)
  const because = useAuthor(cluster, change.by === undefined ? null : change).data?.because ?? []
  const first = because.findLast(({ request }) => request !== null)?.request
  return (
    <>
      {writer !== null && ` by ${writer}`}
      {first != null && (
        <>
          , for <b>{personOf(first)}</b> with {first.tool}
        </>
      )}
    </>
  )
}
