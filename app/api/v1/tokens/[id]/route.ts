import { on, routesOf } from '@/app/api/_http/routeOf'
import { deleteToken } from '@/lib/access/handlers/tokens'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({ DELETE: on('deleteToken', deleteToken) })
