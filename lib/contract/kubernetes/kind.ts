import { z } from 'zod'

/** A kind from API discovery. Available only if the cluster's API server is configured. */
export const kindItem = z.object({
  resource: z.string().describe('Resource name as used in changes, such as deployments or databases.db.acme.example.'),
  apiVersion: z.string(),
  kind: z.string(),
  namespaced: z.boolean(),
  shortNames: z.array(z.string()),
})
