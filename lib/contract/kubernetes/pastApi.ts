import { z } from 'zod'
import { atParam, int64, revisionParam, time } from '../api/common'

/** What `etcdscope as-of` reads to answer as a Kubernetes API server did. */

const epochParam = z.coerce.number().int().min(1).optional()

export const apiResourcesQuery = z.object({ at: atParam.default('now'), epoch: epochParam })

export const printerColumn = z.object({
  name: z.string(),
  type: z.string(),
  jsonPath: z.string(),
  format: z.string().optional(),
  priority: z.number().optional(),
})
export type PrinterColumn = z.infer<typeof printerColumn>

const servedResource = z.object({
  group: z.string().describe('Empty for the core group.'),
  version: z.string(),
  plural: z.string(),
  singular: z.string(),
  kind: z.string(),
  namespaced: z.boolean(),
  shortNames: z.array(z.string()),
  categories: z.array(z.string()),
  prefix: z.string().describe('The keys of its objects start with this.'),
  columns: z.array(printerColumn).optional().describe('The columns of a custom resource.'),
  selectableFields: z.array(z.string()).describe('What a field selector can name besides the name and the namespace.'),
})
export type ServedResource = z.infer<typeof servedResource>

export const apiResourcesResponse = z.object({
  epoch: z.number().int(),
  revision: int64,
  at: time.describe('The requested time, or else the time of the revision.'),
  namespaces: z.array(z.string()).nullable().describe('The namespaces to which the caller is limited, if any.'),
  items: z.array(servedResource),
})

export const maxObjectsPerPage = 500

export const objectsQuery = z.object({
  prefix: z.string().min(1).max(1000).describe("A resource's `prefix`, which a namespace and a slash can follow."),
  name: z
    .string()
    .min(1)
    .max(1000)
    .optional()
    .describe('Returns only the object whose key is the prefix and this name.'),
  at: atParam.default('now'),
  epoch: epochParam,
  revision: revisionParam.optional().describe('The revision that `at` stood for in an earlier response.'),
  labelSelector: z.string().max(8000).optional(),
  fieldSelector: z.string().max(4000).optional(),
  managedFields: z.enum(['true', 'false']).default('true').describe('They are often half of an object.'),
  limit: z.coerce.number().int().min(1).max(maxObjectsPerPage).default(100),
  cursor: z.string().max(2000).optional(),
})

export const objectsResponse = z.object({
  items: z.array(
    z.object({
      object: z.record(z.string(), z.unknown()).describe('Without `apiVersion` and `kind` if they are not recorded.'),
      incomplete: z.boolean().describe('Whether a part is redacted or cannot be decoded.'),
    }),
  ),
  nextCursor: z.string().nullable().describe('A page can be short or empty although more pages follow.'),
})
