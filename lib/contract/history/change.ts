import { z } from 'zod'
import { readTime } from '../../core/parse/readTime'
import {
  atParam,
  clusterName,
  instantParam,
  int64,
  keyFields,
  leaseId,
  meant,
  pageOf,
  pageParams,
  parsableString,
  revisionParam,
  time,
} from '../api/common'
import { changeGrouping } from './grouping'
import { changeMarks, repairOutcomes } from './kindIds'
import { presetNames } from './presets'
import { removedChanges, thinned } from './retention'

export const changeOp = z.enum(['create', 'update', 'delete'])
export type ChangeOp = z.infer<typeof changeOp>

export const significance = z.enum(['spec', 'status', 'metadata', 'heartbeat', 'none'])
export type Significance = z.infer<typeof significance>

export const change = z.object({
  revision: int64,
  ordinal: z.number().int().describe('Zero-based position within the revision.'),
  epoch: z.number().int(),
  at: time,
  atSource: z
    .enum(['observed', 'bound'])
    .describe(
      'observed: the change was seen live. bound: the change was backfilled or a clock was wrong, so the time ' +
        'is an estimate.',
    ),
  writtenBetween: z
    .object({ from: time, to: time })
    .optional()
    .describe(
      'In lists, the nearest known times around a change that was not observed and has no timestamp of its own.',
    ),
  origin: z
    .enum(['watch', 'resync'])
    .describe('"resync" means that the change was reconstructed from the keyspace after a gap.'),
  op: changeOp,
  ...keyFields,
  resource: z.string().nullable(),
  kind: z.string().optional().describe('Kind of a custom resource, if known from API discovery.'),
  namespace: z.string().nullable(),
  name: z.string().nullable(),
  manager: z.string().nullable(),
  significance,
  version: int64.describe(
    'Number of writes since the key was created. 0 for deletions, or if the API server did not expose it.',
  ),
  createRevision: int64.describe('0 for deletions, or if the creation was not seen through the API server.'),
  leaseId: leaseId.nullable(),
  valueBytes: z.number().int(),
  redacted: z.boolean(),
  sealed: z
    .boolean()
    .optional()
    .describe('True if the value is readable except for credentials that an admin can open.'),
  summary: z.string(),
  match: z
    .object({
      line: z.string().describe('It is cut around the match.'),
      was: z.enum(['added', 'removed', 'changed']).describe('With changed, the old line matches too.'),
    })
    .optional()
    .describe('The edited line in which `q` was found.'),
  marks: z
    .array(z.enum(changeMarks))
    .readonly()
    .optional()
    .describe('What the change did. Use this in scripts, because the wording of the summary can change.'),
  by: z
    .object({
      user: z.string(),
      actingAs: z.string().nullable().describe('The impersonated user.'),
      tool: z.string(),
      certainty: z.enum(['exact', 'likely', 'oneOf']),
      alternatives: z
        .array(z.object({ user: z.string(), actingAs: z.string().nullable(), tool: z.string() }))
        .optional()
        .describe(
          'If certainty is oneOf, the other users who can have made the change. None is more likely than another.',
        ),
    })
    .optional()
    .describe('The user who made the request, if known from the audit log.'),
  grouping: changeGrouping.optional().describe('Set with `grouping=true` if the change can share a row with others.'),
})
export type Change = z.infer<typeof change>

export const stoppedSearch = z
  .object({
    from: time.describe('The time of the newest change that was stored when the search began.'),
    until: time.describe('Beyond this time, some edited lines were not searched. Keys, authors and summaries were.'),
    cursor: z.string().describe('Pass it as `cursor` to continue the search of values.'),
    completeItems: z.number().int().describe('This many items precede the cursor. The others will be listed again.'),
  })
  .optional()
  .describe('Set if the search of values reached its limit.')
export const changesResponse = pageOf(change).extend({
  meant,
  search: stoppedSearch,
})
export const changeTimesResponse = z.object({
  items: z
    .array(
      change.pick({ at: true, writtenBetween: true, op: true, significance: true }).extend({
        changes: z
          .number()
          .int()
          .optional()
          .describe('Set if over 1,000 changes match. It counts those of one step from `at`.'),
      }),
    )
    .describe('Newest first.'),
  truncated: z.boolean().describe('True if a search has older matches too, or did not search their values.'),
})
export const historyResponse = pageOf(change).extend({
  meant,
  removed: z.array(removedChanges).describe('Changes to this key that retention removed, newest first.'),
})

const list = <T extends string>(item: z.ZodType<T, string>) =>
  z
    .string()
    .max(2000)
    .transform((s) => s.split(',').filter((p) => p !== ''))
    .pipe(z.array(item))
    .optional()

export const changesQuery = z.object({
  prefix: z.string().max(2000).optional(),
  key: z.string().max(2000).optional(),
  keyBase64: z.string().max(3000).optional(),
  resource: list(z.string()).describe('Comma-separated resources. A leading minus excludes one, as in -pods.'),
  namespace: list(z.string()),
  name: z.string().max(300).optional(),
  manager: list(z.string()),
  user: z.string().max(200).optional().describe('Substring of the user, client or source IP address in the audit log.'),
  author: list(z.string()).describe(
    'Comma-separated users. A leading minus excludes one, and * matches any text. Write a comma in a name as %2C. ' +
      'A change without a known user is matched by its field manager.',
  ),
  people: z.enum(['true', 'false']).optional().describe('Leaves out the changes of automation.'),
  op: list(changeOp),
  significance: list(significance),
  q: z.string().max(200).optional().describe('Text in the key, author, summary, or changed fields and lines.'),
  from: instantParam.optional(),
  to: instantParam.optional(),
  fromRevision: revisionParam.optional(),
  toRevision: revisionParam.optional(),
  epoch: z.coerce.number().int().min(1).optional(),
  order: z.enum(['asc', 'desc']).default('desc'),
  ...pageParams,
})

const keyList = (maxKeys: number) =>
  list(z.string()).refine((keys = []) => keys.length <= maxKeys, `at most ${maxKeys}`)

/** A list reads on behind a program's output with these. */
export const skipParams = {
  onlyUpdatesUnder: keyList(20).describe(
    'Comma-separated prefixes whose creations and deletions are left out. Write a comma as %2C.',
  ),
  notUpdatesOf: keyList(100).describe('Comma-separated keys whose updates are left out. Write a comma as %2C.'),
}

export const searchParams = {
  values: z.enum(['true', 'false']).optional().describe('With false, `q` does not search changed fields and lines.'),
}

/** The epoch of a revision in `at`, `from` or `to`. Defaults to the newest. Times do not need an epoch. */
const epochParam = z.coerce.number().int().min(1).optional()

export const keysQuery = z.object({
  prefix: z.string().max(2000).default(''),
  prefixBase64: z.string().max(3000).optional().describe('Use instead of prefix if the prefix is not valid UTF-8.'),
  at: atParam.default('now'),
  q: z
    .string()
    .trim()
    .min(1)
    .max(200)
    .optional()
    .describe('Lists only the keys whose value has this text. A page can be short or empty without being the last.'),
  delimiter: z.string().length(1).optional(),
  descend: z
    .enum(['true', 'false'])
    .optional()
    .describe('While the prefix has only one branch and no key, lists that branch instead. It needs `delimiter`.'),
  digests: z.enum(['true', 'false']).optional().describe('Adds sha256 or fingerprint to each key.'),
  epoch: epochParam,
  ...pageParams,
})

/** A key that exists at the requested time or, if a delimiter is set, a branch of the key tree. */
export const uncertain = z
  .boolean()
  .optional()
  .describe('True if it changed around the requested time, and nothing shows on which side. It may not have existed.')

export const keyItem = z.union([
  z.object({
    ...keyFields,
    modRevision: int64,
    createRevision: int64,
    version: int64,
    leaseId: leaseId.nullable(),
    valueBytes: z.number().int(),
    unknown: z
      .boolean()
      .optional()
      .describe('True if retention removed the version at this time. The other fields describe an earlier version.'),
    uncertain,
    match: z.string().optional().describe('With `q`, the first line of the value that matches, after its path.'),
    sha256: z.string().optional().describe('The hash of the value in hex, unless it is redacted.'),
    fingerprint: z.string().optional().describe('The keyed hash of a redacted value in hex.'),
    fingerprintKey: z.string().optional().describe('Identifies the key of that hash.'),
  }),
  z.object({
    prefix: z.string().describe('Bytes that are not valid UTF-8 appear as replacement characters.'),
    prefixBase64: z.string().optional().describe('The exact bytes of a prefix that is not valid UTF-8.'),
    count: z.number().int(),
    valueBytes: z.number(),
    uncertain,
  }),
])
export type KeyItem = z.infer<typeof keyItem>
export const keysResponse = pageOf(keyItem).extend({
  meant,
  searched: z.number().int().optional().describe('With `q`, the number of keys that this page covers.'),
  descendedTo: z.string().optional().describe('The prefix that was listed, if `descend` chose a deeper one.'),
})

/** `key` as text, or `keyBase64` for a key that is not UTF-8. */
const oneKey = { key: z.string().min(1).max(2000).optional(), keyBase64: z.string().min(1).max(3000).optional() }

export const valueQuery = z.object({
  ...oneKey,
  at: atParam.default('now'),
  epoch: epochParam,
  raw: z.enum(['true', 'false']).optional().describe('Also returns the stored bytes as base64.'),
  unseal: z
    .string()
    .min(1)
    .max(2000)
    .optional()
    .describe('One of `sealedFields`, to be returned as `unsealed`. It needs an admin, and is logged.'),
})

export const valueResponse = z.object({
  meant,
  ...keyFields,
  modRevision: int64,
  createRevision: int64,
  version: int64,
  leaseId: leaseId.nullable(),
  at: time,
  encoding: z.enum(['text', 'json', 'kubernetes', 'encrypted', 'binary']),
  redacted: z
    .object({
      fingerprint: z.string().describe('Keyed HMAC. Equal values have equal fingerprints.'),
      valueBytes: z.number().int(),
      entries: z
        .array(z.object({ name: z.string(), valueBytes: z.number().int(), fingerprint: z.string() }))
        .nullable()
        .describe('The entries of a Secret, with fingerprints instead of values. Null if the entries are unknown.'),
    })
    .nullable(),
  valueBytes: z.number().int(),
  object: z.unknown().optional(),
  text: z.string().optional(),
  base64: z.string().optional(),
  sealedFields: z.array(z.string()).optional().describe('The paths of the fields that have a sealed credential.'),
  unsealed: z.string().optional().describe('The original content of the field in `unseal`.'),
  truncated: z.boolean().describe('True if text or base64 was truncated at 2 MiB.'),
  note: z.string().nullable().describe('Why the value could not be fully decoded or shown.'),
  status: z.object({ status: z.string(), reason: z.string().nullable(), message: z.string().nullable() }).nullable(),
})

export const historyQuery = z.object({ ...oneKey, ...pageParams })

export const diffQuery = z.object({
  ...oneKey,
  from: atParam.describe('A revision, a time, or "now".'),
  to: atParam.default('now'),
  with: clusterName
    .optional()
    .describe('A second cluster in which to resolve `to`. Values are compared as in the compare endpoint.'),
  withNamespace: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe('Resolves `to` for the object of the same name in this namespace.'),
  withKey: z.string().min(1).max(2000).optional().describe('Resolves `to` for this key.'),
  withKeyBase64: z.string().min(1).max(3000).optional().describe('Use instead of withKey if it is not valid UTF-8.'),
  epoch: epochParam,
  unseal: z
    .enum(['true', 'false'])
    .optional()
    .describe('Shows the sealed credentials of both sides. It needs an admin of their clusters, and is logged.'),
})

const fieldChange = z.object({
  path: z.string(),
  op: z.enum(['add', 'remove', 'replace']),
  before: z.unknown().optional(),
  after: z.unknown().optional(),
})

export const notCompared = z
  .array(z.string())
  .optional()
  .describe('Between two environments, the parts of redacted objects that are not recorded. They can differ unseen.')

export const diffResponse = z.object({
  meant,
  from: z.object({ revision: int64.nullable(), at: time.nullable(), exists: z.boolean() }),
  to: z.object({ revision: int64.nullable(), at: time.nullable(), exists: z.boolean() }),
  unified: z.string().describe('Unified diff of the formatted values, with three lines of context.'),
  incomparable: z.boolean().optional().describe('True if it is unknown whether the redacted parts differ.'),
  notCompared,
  sealed: z.boolean().optional().describe('True if a side has a credential that is still sealed.'),
  lease: z
    .object({ before: leaseId.nullable(), after: leaseId.nullable() })
    .optional()
    .describe('Present if only one of the two versions has a lease. They then differ, even if `unified` is empty.'),
  before: z.string().describe('The formatted value at `from`. Empty if the key did not exist.'),
  after: z.string(),
  language: z.enum(['yaml', 'json', 'text', 'hex', 'redacted']),
  truncated: z.boolean().optional().describe('True if `changes` stops at 2,000 entries or a text stops at 2 MiB.'),
  changes: z.array(fieldChange),
  documents: z
    .array(z.object({ path: z.string(), changes: z.array(fieldChange), hasOtherComments: z.boolean() }))
    .optional()
    .describe(
      'The changed texts that are JSON or YAML on both sides, compared by structure. An empty `path` is the whole value. Without `changes` and other comments, only the layout differs.',
    ),
})
export type DiffResponse = z.infer<typeof diffResponse>

export const chainHash = z.string().regex(/^[0-9a-f]{64}$/, '64 hex digits')

export const verifyQuery = z.object({
  head: chainHash.optional().describe('A previously saved head hash to look for in the hash chain.'),
  from: parsableString((text) => (text === 'start' ? { value: text } : readTime(text, { nowMs: 0, zone: 'utc' })))
    .optional()
    .describe('Also checks for missing changes from this time on. Use "start" for the entire history.'),
  to: instantParam.default('now').describe('End of the range to check. Used with `from`.'),
})

export const progressQuery = z.object({ task: z.enum(['verify', 'exportChanges']).default('verify') })
export const progressResponse = z.object({
  percent: z
    .number()
    .int()
    .nullable()
    .describe('An estimate. Null unless this instance runs exactly one such request.'),
})

export const verifyResponse = z.object({
  ok: z.boolean(),
  checkedChanges: z.number().int(),
  checkedValues: z.number().int(),
  checkedAuthors: z.number().int().optional().describe('Authors that were compared with their audit requests.'),
  uncheckedAuthors: z.number().int().optional().describe('Authors whose name or request has expired.'),
  notChecked: z.string().optional().describe('One line that names what this verification does not cover.'),
  firstBad: z
    .object({
      epoch: z.number().int(),
      revision: int64,
      toRevision: int64.describe('Differs from revision if the problem can only be located within a range.'),
      ...keyFields,
      reason: z.string(),
    })
    .nullable(),
  chain: z.object({
    links: z.number().int(),
    head: chainHash
      .or(z.literal(''))
      .describe('Hash of the newest link. Save it to verify the history up to this point later.'),
    holdsHead: z
      .boolean()
      .nullable()
      .describe('Whether the chain contains the requested head hash. Null if none was requested.'),
    headMayBePruned: z
      .boolean()
      .optional()
      .describe('True if the requested head is missing, and retention in version 1.4 or earlier may have removed it.'),
  }),
  purged: z
    .object({ changes: z.number().int(), lastAt: time })
    .optional()
    .describe('Present if a purge has replaced the values or summaries of changes.'),
  repairs: z
    .array(
      z.object({
        epoch: z.number().int(),
        fromRevision: int64,
        toRevision: int64,
        at: time,
        outcome: z.enum(repairOutcomes),
      }),
    )
    .optional()
    .describe('Present if the upgrade to 2.1 has repaired revisions that a full disk had damaged.'),
  audit: z
    .object({
      pages: z.number().int().describe('Number of verified pages of audit requests.'),
      head: chainHash.or(z.literal('')),
      firstBad: z.number().int().nullable().describe('The first page that was modified or deleted.'),
    })
    .optional()
    .describe('Result for the audit log, if one was ingested.'),
  coverage: z.array(z.object({ epoch: z.number().int(), fromRevision: int64, toRevision: int64 })),
  gaps: z.number().int(),
  allGaps: z
    .number()
    .int()
    .optional()
    .describe('Also counts minor gaps and those of a scope change. The hash chain does not cover the kind of a gap.'),
  range: z
    .object({
      from: time,
      to: time,
      missing: z
        .array(z.object({ from: time, to: time, reason: z.string() }))
        .describe('Intervals in which not every change was recorded. Empty if nothing is missing.'),
      epochs: z.array(z.object({ epoch: z.number().int(), fromRevision: int64, toRevision: int64 })),
      thinned,
    })
    .optional()
    .describe('Present if `from` was set.'),
  checkedAt: time,
  tookMs: z.number(),
})
export type VerifyResponse = z.infer<typeof verifyResponse>

export const filterValuesQuery = changesQuery
  .pick({ from: true, to: true })
  .extend({ by: z.enum(['resource', 'namespace', 'manager']).default('resource') })

export const filterValuesResponse = z.object({
  items: z
    .array(z.object({ value: z.string(), changes: z.number().int() }))
    .describe('The most frequent value is first.'),
})

export const authorsQuery = changesQuery.omit({ order: true, limit: true, cursor: true })

export const authorsResponse = z.object({
  items: z.array(
    z.object({
      name: z.string(),
      source: z.enum(['user', 'manager']).describe('A change without a known user counts for its field manager.'),
      isPerson: z.boolean(),
      changes: z.number().int(),
    }),
  ),
  hasAuditLog: z.boolean(),
  countedChanges: z.number().int(),
  truncated: z.boolean().describe('True if `q` has older matches, which were not counted.'),
})

export const exportChangesQuery = changesQuery.omit({ order: true, limit: true, cursor: true }).extend({
  format: z.enum(['csv', 'ndjson']).default('csv'),
  after: z
    .string()
    .max(500)
    .optional()
    .describe(
      'Continues an earlier export, so that each change is in exactly one. It is the `position` of that export, or ' +
        '`start` for the first. `to` then defaults to five minutes ago, because authors arrive late.',
    ),
  preset: list(z.enum(presetNames)).describe('Comma-separated groups of resources: rbac, secrets or admission.'),
})
