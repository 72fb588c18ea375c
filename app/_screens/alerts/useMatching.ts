import { useQuery } from '@tanstack/react-query'

async function loadMatching() {
  const [{ compileMatchers }, { renamedMatcher }] = await Promise.all([
    import('@/lib/contract/alerts/labelMatch'),
    import('@/lib/contract/alerts/renamedMatcher'),
  ])
  return { compileMatchers, renamedMatcher }
}

export type Matching = Awaited<ReturnType<typeof loadMatching>>

/** The server's own functions for matchers. They are loaded late, because their engine for patterns is large. */
export const useMatching = (): Matching | undefined =>
  useQuery({ queryKey: ['code', 'matching'], queryFn: loadMatching, staleTime: Number.POSITIVE_INFINITY }).data
