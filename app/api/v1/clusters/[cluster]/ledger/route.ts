import { routeOf } from '@/app/api/_http/routeOf'
import { topWriters } from '@/lib/query/record/topWriters'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('ledger', topWriters)
