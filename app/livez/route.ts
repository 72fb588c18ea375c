import { forwardToServer } from '../api/forwardToServer'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = forwardToServer('livez')
