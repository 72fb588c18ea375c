import { routeOf } from '@/app/api/_http/routeOf'
import { applications } from '@/lib/query/applications/applications'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('applications', applications)
