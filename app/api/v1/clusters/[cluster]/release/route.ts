import { routeOf } from '@/app/api/_http/routeOf'
import { release } from '@/lib/query/delivery/release'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('release', release)
