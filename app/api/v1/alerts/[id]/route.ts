import { routeOf } from '@/app/api/_http/routeOf'
import { oneAlert } from '@/lib/alerts/handlers/alerts'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('alert', oneAlert)
