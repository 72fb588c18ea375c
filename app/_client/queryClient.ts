import { MutationCache, QueryCache, QueryClient } from '@tanstack/react-query'
import { withoutBasePath } from '@/lib/core/basePath'
import { signInHref } from '../sign-in/signInParams'
import { ApiProblem, isRetryable } from './apiProblem'
import { pollWhileUnfinished } from './responseCaveats'

const MAX_RETRIES = 3

/** Creates the query client. Queries rarely refetch by themselves, because the event stream invalidates them. */
function makeClient(): QueryClient {
  return new QueryClient({
    queryCache: new QueryCache({ onError: signInAgain }),
    mutationCache: new MutationCache({ onError: signInAgain }),
    defaultOptions: {
      queries: {
        staleTime: 30_000,
        refetchInterval: pollWhileUnfinished,
        // A refetch on focus is not needed, because the stream reports what changed while the tab was hidden.
        refetchOnWindowFocus: false,
        // Send requests even if the browser is offline, because the server may be on this machine.
        networkMode: 'always',
        retry: (failures, error) => failures < MAX_RETRIES && isRetryable(error),
        retryDelay: (attempt) => Math.min(8000, 500 * 2 ** attempt),
      },
      mutations: { networkMode: 'always' },
    },
  })
}

/** Redirects to the sign-in page if there is no valid session. */
function signInAgain(error: unknown): void {
  const pathname = withoutBasePath(window.location.pathname)
  if (!(error instanceof ApiProblem) || error.status !== 401 || pathname === '/sign-in') return
  window.location.replace(signInHref(`${pathname}${window.location.search}`))
}

let pageClient: QueryClient | undefined

/** Returns the page's query client. The server gets a new one for each render, so that users share nothing. */
export function queryClient(): QueryClient {
  if (typeof window === 'undefined') return makeClient()
  pageClient ??= makeClient()
  return pageClient
}
