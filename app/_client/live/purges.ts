import type { QueryClient } from '@tanstack/react-query'

let count = 0

/** The number of purges since the page was loaded. State that holds recorded text must be dropped when it changes. */
export const purgesSeen = (): number => count

/** Lists are dropped, because a refetch keeps their loaded rows and older pages. */
export function forgetPurged(client: QueryClient): void {
  count++
  void client.resetQueries({ queryKey: ['changes'] })
  void client.invalidateQueries({ predicate: ({ queryKey }) => queryKey[0] !== 'changes' })
}
