import { on, routesOf } from '@/app/api/_http/routeOf'
import { createUserLink } from '@/lib/access/handlers/users'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({ POST: on('createUserLink', createUserLink) })
