import { routeOf } from '@/app/api/_http/routeOf'
import { withSlashFallback } from '@/lib/query/common/slashFallback'
import { diff } from '@/lib/query/values/diff'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('diff', (scope, input) =>
  withSlashFallback(scope, input, diff),
)
