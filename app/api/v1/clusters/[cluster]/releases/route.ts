import { routeOf } from '@/app/api/_http/routeOf'
import { releases } from '@/lib/query/delivery/releases'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('releases', releases)
