import { rawRouteOf } from '@/app/api/_http/routeOf'
import { exposedFamilies } from '@/lib/query/service/exposition'
import { grafanaDashboard } from '@/lib/query/service/grafanaDashboard'
import { scopeOf } from '@/lib/query/service/serverContext'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = rawRouteOf('grafanaDashboard', async (context, _input, request) => {
  const families = await exposedFamilies(scopeOf(context, request.signal), context)
  return new Response(`${JSON.stringify(grafanaDashboard(families), null, 2)}\n`, {
    headers: {
      'content-type': 'application/json; charset=utf-8',
      'content-disposition': 'attachment; filename="etcdscope-dashboard.json"',
      'cache-control': 'no-store',
    },
  })
})
