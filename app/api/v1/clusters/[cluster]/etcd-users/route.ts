import { routeOf } from '@/app/api/_http/routeOf'
import { etcdUsers } from '@/lib/query/members/liveEtcd'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('etcdUsers', etcdUsers)
