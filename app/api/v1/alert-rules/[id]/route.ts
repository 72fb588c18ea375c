import { on, routesOf } from '@/app/api/_http/routeOf'
import { alertRule, changeAlertRule, deleteAlertRule } from '@/lib/alerts/handlers/alertRules'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: on('alertRule', alertRule),
  PUT: on('changeAlertRule', changeAlertRule),
  DELETE: on('deleteAlertRule', deleteAlertRule),
})
