import { jsonResponse } from '@/app/api/_http/responses'
import { on, onRaw, routesOf } from '@/app/api/_http/routeOf'
import { session } from '@/lib/access/handlers/session'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: on('session', session),
  POST: onRaw('signIn', async ({ access }, { body }, request) =>
    jsonResponse({ done: true }, await access.passwords.signIn(body, request.headers)),
  ),
  DELETE: onRaw('signOut', async ({ access }, _input, request) =>
    jsonResponse({ done: true }, await access.sessions.end(request.headers)),
  ),
})
