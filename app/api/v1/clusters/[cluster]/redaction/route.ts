import { on, routesOf } from '@/app/api/_http/routeOf'
import { redaction } from '@/lib/query/redaction/redaction'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({ GET: on('redaction', redaction) })
