import { routeOf } from '@/app/api/_http/routeOf'
import { listManagerConflicts } from '@/lib/query/changes/managerConflicts'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('fights', listManagerConflicts)
