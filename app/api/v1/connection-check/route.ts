import { on, routesOf } from '@/app/api/_http/routeOf'
import { checkConnection } from '@/lib/query/members/liveEtcd'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({ POST: on('checkConnection', checkConnection) })
