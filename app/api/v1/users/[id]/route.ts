import { on, routesOf } from '@/app/api/_http/routeOf'
import { changeUser, deleteUser } from '@/lib/access/handlers/users'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  PUT: on('changeUser', changeUser),
  DELETE: on('deleteUser', deleteUser),
})
