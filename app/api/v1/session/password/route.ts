import { jsonResponse } from '@/app/api/_http/responses'
import { onRaw, routesOf } from '@/app/api/_http/routeOf'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  PUT: onRaw('changePassword', async ({ access }, { body }, request) =>
    jsonResponse({ done: true }, await access.passwords.change(body, request.headers)),
  ),
})
