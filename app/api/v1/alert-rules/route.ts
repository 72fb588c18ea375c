import { on, routesOf } from '@/app/api/_http/routeOf'
import { alertRules, createAlertRule } from '@/lib/alerts/handlers/alertRules'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: on('alertRules', alertRules),
  POST: on('createAlertRule', createAlertRule),
})
