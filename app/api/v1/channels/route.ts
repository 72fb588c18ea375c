import { on, routesOf } from '@/app/api/_http/routeOf'
import { channels, createChannel } from '@/lib/alerts/handlers/channels'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: on('channels', channels),
  POST: on('createChannel', createChannel),
})
