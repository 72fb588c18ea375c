import { rawRouteOf } from '@/app/api/_http/routeOf'
import { alertRuleFile } from '@/lib/alerts/handlers/backtestAlertRule'
import { scopeOf } from '@/lib/query/service/serverContext'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = rawRouteOf('alertRuleFile', async (context, _input, request) => {
  return new Response(await alertRuleFile(scopeOf(context, request.signal)), {
    headers: {
      'content-type': 'application/yaml; charset=utf-8',
      'content-disposition': 'attachment; filename="etcdscope-rules.yml"',
      'cache-control': 'no-store',
    },
  })
})
