import { routeOf } from '@/app/api/_http/routeOf'
import { openapiDocument } from '@/lib/contract/api/openapi'

export const dynamic = 'force-dynamic'

/** The document is cached, because generating it takes longer than most requests. */
let cached: { version: string; document: ReturnType<typeof openapiDocument> } | null = null

export const { GET, POST, PUT, PATCH, DELETE } = routeOf('openapi', async ({ version }) => {
  if (cached?.version !== version) cached = { version, document: openapiDocument(version) }
  return cached.document
})
