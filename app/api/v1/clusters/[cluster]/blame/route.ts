import { routeOf } from '@/app/api/_http/routeOf'
import { withSlashFallback } from '@/lib/query/common/slashFallback'
import { blame } from '@/lib/query/values/blame'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('blame', (scope, input) =>
  withSlashFallback(scope, input, blame),
)
