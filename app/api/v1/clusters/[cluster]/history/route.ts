import { routeOf } from '@/app/api/_http/routeOf'
import { history } from '@/lib/query/changes/history'
import { withSlashFallback } from '@/lib/query/common/slashFallback'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('history', (scope, input) =>
  withSlashFallback(scope, input, history),
)
