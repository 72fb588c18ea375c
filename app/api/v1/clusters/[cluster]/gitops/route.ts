import { routeOf } from '@/app/api/_http/routeOf'
import { gitops } from '@/lib/query/delivery/gitops'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('gitops', gitops)
