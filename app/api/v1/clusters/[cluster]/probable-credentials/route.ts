import { on, routesOf } from '@/app/api/_http/routeOf'
import { probableCredentials } from '@/lib/query/redaction/probableCredentials'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({ GET: on('probableCredentials', probableCredentials) })
