import { on, routesOf } from '@/app/api/_http/routeOf'
import { createToken, tokens } from '@/lib/access/handlers/tokens'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: on('tokens', tokens),
  POST: on('createToken', createToken),
})
