import { z } from 'zod'

/** What discovery tells of a kind, where the apiserver of a cluster is known. */
export const kindItem = z.object({
  resource: z.string().describe('Resource name as used in changes, such as deployments or databases.db.acme.example.'),
  apiVersion: z.string(),
  kind: z.string(),
  namespaced: z.boolean(),
  shortNames: z.array(z.string()),
})
