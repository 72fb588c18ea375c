import { on, routesOf } from '@/app/api/_http/routeOf'
import { changeChannel, channel, deleteChannel } from '@/lib/alerts/handlers/channels'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: on('channel', channel),
  PUT: on('changeChannel', changeChannel),
  DELETE: on('deleteChannel', deleteChannel),
})
