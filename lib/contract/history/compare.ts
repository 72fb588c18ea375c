import { z } from 'zod'
import { atParam, clusterName, int64, keyFields, meant, pageParams, time } from '../api/common'
import { changeOp, notCompared, significance, uncertain } from './change'
import { approximate } from './retention'

/** Schemas for comparing the keyspace at two points in time, and for exporting it at one. */

const epochParam = z.coerce
  .number()
  .int()
  .min(1)
  .optional()
  .describe('The epoch that revisions refer to. Defaults to the newest. Times do not need an epoch.')

const namespaceParam = z.string().min(1).max(253).optional()
const appDescription =
  'Selects objects that Helm, Argo CD, Flux or labels assign to this application. Requires namespace.'

export const compareQuery = z.object({
  prefix: z.string().max(2000).default(''),
  prefixBase64: z.string().max(3000).optional().describe('Use instead of prefix if the prefix is not valid UTF-8.'),
  namespace: namespaceParam.describe('Selects objects in this Kubernetes namespace.'),
  app: namespaceParam.describe(appDescription),
  from: atParam.describe('A revision, a time, or "now".'),
  to: atParam
    .default('now')
    .describe('May be earlier than `from`. The result always describes the changes from `from` to `to`.'),
  with: clusterName
    .optional()
    .describe('A second cluster in which to resolve `to`. Fields set by the API server and controllers are ignored.'),
  withNamespace: namespaceParam.describe('A second namespace, whose objects are compared with those of `namespace`.'),
  withPrefix: z
    .string()
    .min(1)
    .max(2000)
    .optional()
    .describe('A second prefix, whose keys are compared with those under `prefix`.'),
  epoch: epochParam,
  ...pageParams,
  cursor: z.string().max(4096).optional(),
})

/** A key whose value differs between the two points in time. */
export const compareItem = z.object({
  ...keyFields,
  keys: z
    .array(z.object(keyFields))
    .length(2)
    .optional()
    .describe('Between two environments, the key in each of them, whether it exists there or not.'),
  op: z
    .enum([...changeOp.options, 'unknown'])
    .describe(
      'The operation that leads from `from` to `to`. It is "unknown" if the key is `uncertain`, or if retention removed either version.',
    ),
  fromRevision: int64
    .nullable()
    .describe('Revision of the version at `from`. Null if the key did not exist, or if retention left none.'),
  toRevision: int64
    .nullable()
    .describe('Revision of the version at `to`, or of the deletion if the key was deleted in between.'),
  resource: z.string().nullable(),
  namespace: z.string().nullable(),
  name: z.string().nullable(),
  significance,
  approximate,
  uncertain,
  redacted: z.boolean(),
  summary: z.string(),
  fields: z
    .array(z.object({ path: z.string(), from: z.string().nullable(), to: z.string().nullable() }))
    .optional()
    .describe(
      'Between two environments, the first fields that differ, as short texts. A value is null where the field is absent.',
    ),
  hasMoreFields: z.boolean().optional(),
})
export type CompareItem = z.infer<typeof compareItem>

const comparedPoint = z.object({ epoch: z.number().int(), revision: int64, at: time.nullable() })

export const compareResponse = z.object({
  meant,
  from: comparedPoint,
  to: comparedPoint,
  notCompared,
  names: z
    .array(z.string())
    .length(2)
    .optional()
    .describe(
      'The names of two environments. `op` is then "delete" for a key that is only in the first, and "create" for one that is only in the second.',
    ),
  items: z
    .array(compareItem)
    .describe('Sorted by key. A page with fewer items than the limit is not necessarily the last page.'),
  nextCursor: z.string().nullable(),
})

export const exportQuery = z.object({
  prefix: z.string().max(2000).optional(),
  prefixBase64: z.string().max(3000).optional().describe('Use instead of prefix if the prefix is not valid UTF-8.'),
  key: z.string().min(1).max(2000).optional().describe('Exports a single key instead of a prefix.'),
  keyBase64: z.string().min(1).max(3000).optional(),
  namespace: namespaceParam.describe(
    'Exports a Kubernetes namespace, its objects, and the volumes bound to its claims.',
  ),
  app: namespaceParam.describe(`${appDescription} Objects referenced by its Pods are included.`),
  owned: z
    .enum(['true', 'false'])
    .default('false')
    .describe(
      'For YAML, also exports finished Jobs and Pods, and objects that an owner or the control plane would re-create.',
    ),
  pinned: z
    .string()
    .regex(/^\d{1,9}:\d{1,19}$/, 'Expected EPOCH:REVISION, such as 1:5901.')
    .optional()
    .describe(
      'For YAML, exports only the objects that differ at this EPOCH:REVISION, each with its `resourceVersion` there. ' +
        'Replacing an object then fails after any later write.',
    ),
  unseal: z
    .enum(['true', 'false'])
    .optional()
    .describe('Includes sealed credentials in clear text. It needs an admin of the cluster, and is logged.'),
  lost: z
    .enum(['true', 'false'])
    .optional()
    .describe('Exports the writes that a restore or reset lost. `epoch` is then the epoch that it ended.'),
  at: atParam.default('now'),
  epoch: epochParam,
  format: z
    .enum(['yaml', 'ndjson', 'txn', 'txn-script'])
    .default('yaml')
    .describe(
      'yaml: a rollback manifest for kubectl, with instructions in its header. ndjson: every key as recorded, ' +
        'one per line (application/x-ndjson). txn: a rollback of plain keys for etcdctl. txn-script: the same as a ' +
        'shell script, for more than one transaction (both text/plain).',
    ),
})
