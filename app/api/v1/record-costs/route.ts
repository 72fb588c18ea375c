import { routeOf } from '@/app/api/_http/routeOf'
import { storageCosts } from '@/lib/query/allClusters/storageCosts'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('recordCosts', storageCosts)
