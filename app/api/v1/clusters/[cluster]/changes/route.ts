import { routeOf } from '@/app/api/_http/routeOf'
import { changes } from '@/lib/query/changes/changes'
import { withSlashFallback } from '@/lib/query/common/slashFallback'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('changes', (scope, input) =>
  withSlashFallback(scope, input, changes),
)
