import { withBasePath } from '@/lib/core/basePath'
import { ScopeError } from '@/lib/core/errors'

/** Answers a browser that signs in elsewhere: on to where the headers say, or back to the sign-in page with the reason. */
export async function providerRedirect(step: () => Promise<Headers>): Promise<Response> {
  const headers = await step().catch((error: unknown) => {
    if (!(error instanceof Error && 'code' in error)) throw error
    // Only the kind goes into the address: what a stranger's link says must not be shown as ours.
    return new Headers({ location: withBasePath(`/sign-in?failed=${kindOf(error.code)}`) })
  })
  headers.set('cache-control', 'no-store')
  return new Response(null, { status: 302, headers })
}

function kindOf(code: unknown): string {
  if (code === 'PERMISSION_DENIED') return 'refused'
  return code === 'BAD_REQUEST' ? 'late' : 'provider'
}

export function noProvider(): ScopeError {
  return new ScopeError('NOT_FOUND', 'Single sign-on is not available because no identity provider is configured.')
}
