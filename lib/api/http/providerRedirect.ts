import { withBasePath } from '../../core/basePath'
import { AppError } from '../../core/errors'

/** Runs one step of single sign-on. Redirects to the step's location, or to the sign-in page if the step fails. */
export async function providerRedirect(step: () => Promise<Headers>): Promise<Response> {
  const headers = await step().catch((error: unknown) => {
    if (!(error instanceof Error && 'code' in error)) throw error
    // The URL contains only the kind of failure, so that a crafted link cannot make the page show arbitrary text.
    return new Headers({ location: withBasePath(`/sign-in?failed=${kindOf(error.code)}`) })
  })
  headers.set('cache-control', 'no-store')
  return new Response(null, { status: 302, headers })
}

function kindOf(code: unknown): string {
  if (code === 'PERMISSION_DENIED') return 'refused'
  return code === 'BAD_REQUEST' ? 'late' : 'provider'
}

export function noProvider(): AppError {
  return new AppError('NOT_FOUND', 'Single sign-on is not available because no identity provider is configured.')
}
