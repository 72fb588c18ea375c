import { routeOf } from '@/app/api/_http/routeOf'
import { withSlashFallback } from '@/lib/query/common/slashFallback'
import { keys } from '@/lib/query/values/keys'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('keys', (scope, input) =>
  withSlashFallback(scope, input, keys),
)
