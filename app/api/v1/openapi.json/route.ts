import { routeOf } from '@/app/api/_http/routeOf'
import { openapiDocument } from '@/lib/contract/openapi'

export const dynamic = 'force-dynamic'

/** The document is cached, because generating it takes longer than most requests. */
let made: { version: string; document: ReturnType<typeof openapiDocument> } | null = null

export const { GET, POST, PUT, PATCH, DELETE } = routeOf('openapi', async ({ version }) => {
  if (made?.version !== version) made = { version, document: openapiDocument(version) }
  return made.document
})
