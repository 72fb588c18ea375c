import { routeOf } from '@/app/api/_http/routeOf'
import { withSlashFallback } from '@/lib/query/common/slashFallback'
import { value } from '@/lib/query/values/value'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('value', (scope, input) =>
  withSlashFallback(scope, input, value),
)
