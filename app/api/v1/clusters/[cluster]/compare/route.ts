import { routeOf } from '@/app/api/_http/routeOf'
import { compare } from '@/lib/query/changes/compare'
import { withSlashFallback } from '@/lib/query/common/slashFallback'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('compare', (scope, input) =>
  withSlashFallback(scope, input, compare),
)
