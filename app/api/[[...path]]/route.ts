import { forwardToServer } from '../forwardToServer'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = forwardToServer('api')
