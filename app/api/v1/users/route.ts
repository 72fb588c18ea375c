import { on, routesOf } from '@/app/api/_http/routeOf'
import { createUser, users } from '@/lib/access/handlers/users'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: on('users', users),
  POST: on('createUser', createUser),
})
