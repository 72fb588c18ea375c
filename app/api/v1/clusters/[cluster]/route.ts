import { on, routesOf } from '@/app/api/_http/routeOf'
import { deleteCluster } from '@/lib/query/service/clusterLifecycle'
import { cluster } from '@/lib/query/service/clusters'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: on('cluster', cluster),
  DELETE: on('deleteCluster', deleteCluster),
})
