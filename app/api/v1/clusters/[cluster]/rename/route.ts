import { on, routesOf } from '@/app/api/_http/routeOf'
import { renameCluster } from '@/lib/query/service/clusterLifecycle'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({ POST: on('renameCluster', renameCluster) })
