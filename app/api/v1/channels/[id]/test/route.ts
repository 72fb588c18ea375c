import { on, routesOf } from '@/app/api/_http/routeOf'
import { testChannel } from '@/lib/alerts/handlers/testChannel'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({ POST: on('testChannel', testChannel) })
