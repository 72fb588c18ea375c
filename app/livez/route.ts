import { textResponse } from '../api/_http/responses'
import { publicRouteOf } from '../api/_http/routeOf'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = publicRouteOf('livez', async () => textResponse('ok\n'))
