import { on, onRaw, routesOf } from '@/app/api/_http/routeOf'
import { alertRuleCode, importAlertRules } from '@/lib/alerts/handlers/ruleCode'
import { scopeOf } from '@/lib/query/service/serverContext'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: onRaw('alertRuleCode', async (context, _input, request) => {
    return new Response(await alertRuleCode(scopeOf(context, request.signal)), {
      headers: {
        'content-type': 'application/yaml; charset=utf-8',
        'content-disposition': 'attachment; filename="etcdscope-alerts.yml"',
        'cache-control': 'no-store',
      },
    })
  }),
  POST: on('importAlertRules', importAlertRules),
})
