'use client'

import type { Change } from '@/lib/contract'
import { formatUser, writerOf } from '@/lib/words/author'
import { useAuthor } from './useAuthor'

/** Renders " by alice with kubectl". If a controller made the change, also names the user who triggered it. */
export function AuthorWords({ cluster, change }: { cluster: string; change: Change }) {
  const writer = writerOf(change)
  const because = useAuthor(cluster, change.by === undefined ? null : change).data?.because ?? []
  const first = because.findLast(({ request }) => request !== null)?.request
  return (
    <>
      {writer !== null && ` by ${writer}`}
      {first != null && (
        <>
          , for <b>{formatUser(first)}</b> with {first.tool}
        </>
      )}
    </>
  )
}
