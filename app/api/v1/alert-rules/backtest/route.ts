import { on, routesOf } from '@/app/api/_http/routeOf'
import { backtestAlertRule } from '@/lib/alerts/handlers/backtestAlertRule'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({ POST: on('backtestAlertRule', backtestAlertRule) })
