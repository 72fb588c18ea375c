import { noProvider, providerRedirect } from '@/app/api/_http/providerRedirect'
import { rawRouteOf } from '@/app/api/_http/routeOf'
import { safeRedirectPath } from '@/lib/core/safeRedirectPath'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = rawRouteOf('beginSignIn', async ({ access }, { to }, request) => {
  const { provider } = access
  if (provider === null) throw noProvider()
  return providerRedirect(() => provider.begin(safeRedirectPath(to), request.headers))
})
