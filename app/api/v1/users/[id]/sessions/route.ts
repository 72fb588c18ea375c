import { on, routesOf } from '@/app/api/_http/routeOf'
import { endUserSessions } from '@/lib/access/handlers/users'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({ DELETE: on('endUserSessions', endUserSessions) })
