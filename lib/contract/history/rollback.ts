import { z } from 'zod'
import { int64 } from '../api/common'
import { commandTarget } from '../clusters/commandTarget'
import { exportQuery } from './compare'

/** Schemas for a prepared rollback of Kubernetes objects or of one plain key: its file, its effect and its commands. */

export const rollbackQuery = exportQuery.omit({ format: true, owned: true, pinned: true }).extend({
  undo: int64
    .optional()
    .describe(
      'Rolls back the change that this revision made to `key`, instead of restoring the state at `at`. The undo of an update keeps ' +
        'later edits, or has advice of the kind `conflict` and no command. A deleted ' +
        'Namespace or CustomResourceDefinition is restored with its objects.',
    ),
  related: z
    .enum(['true', 'false'])
    .optional()
    .describe(
      'With `undo`, whether to roll back the writes that seem to be from the same command. The default is false.',
    ),
  only: z
    .enum(['true', 'false'])
    .optional()
    .describe(
      'With `undo` and a plain key, whether to leave out the other keys of its transaction. The default is false.',
    ),
})

const advice = z.object({
  kind: z
    .enum([
      'conflict',
      'sealed',
      'outdated',
      'overwrite',
      'restart',
      'helm',
      'operation',
      'later-changes',
      'manual',
      'manifest',
    ])
    .describe('What the warning is about. The rollback guide describes each kind.'),
  text: z.string(),
  command: z.string().optional().describe('The command in the text.'),
})
export type RollbackAdvice = z.infer<typeof advice>

const objectTitle = z.string().describe('The kind, namespace and name, as in `objects`.')
const fieldPath = z
  .string()
  .nullable()
  .describe(
    'A path such as `spec.template.spec.containers[app].image`, with all that is below it. Null for the whole object.',
  )

const helmPreview = z.object({
  name: z.string(),
  namespace: z.string(),
  version: z.number().int().describe('The newest revision of the release. The command fails if that has changed.'),
  target: z.number().int().describe('The revision to which Helm returns.'),
  isServerSide: z.boolean().describe('Whether Helm uses server-side apply instead of a client-side patch.'),
  edits: z
    .array(
      z.object({
        object: objectTitle,
        field: fieldPath,
        outcome: z.enum(['overwritten', 'kept', 'unknown']),
        author: z.string().nullable().describe('The user, or else the field manager.'),
        revision: int64.nullable().describe('Null if the edit itself is not recorded.'),
      }),
    )
    .describe('The edits and deletions by others than Helm that are in effect, and what the rollback does to each.'),
  unknown: z
    .array(
      z.object({
        object: objectTitle.nullable().describe('The kind, namespace and name. Null for the whole release.'),
        field: fieldPath,
        reason: z
          .enum([
            ...(['default', 'edited', 'failed', 'parent', 'server', 'unrecorded'] as const),
            ...(['secret', 'owners', 'membership', 'retention'] as const),
            ...(['hooks', 'no-target', 'late-start', 'other-namespaces', 'not-visible', 'limit'] as const),
          ])
          .describe('The rollback guide describes each reason.'),
        text: z.string(),
      }),
    )
    .describe('What Helm may change although `objects` does not show it.'),
})
export type HelmPreview = z.infer<typeof helmPreview>

const hasCredentials = z.boolean().optional().describe('True if it contains credentials. Its name and text say so too.')

export const rollbackResponse = z.object({
  file: z
    .object({
      name: z.string(),
      text: z.string().nullable().describe('Null if the file is too large. Download it from the export endpoint.'),
      exportQuery: z.record(z.string(), z.string()).describe('The export parameters for a file that is too large.'),
      hasCredentials,
    })
    .nullable()
    .describe(
      'The manifest of the restored state, or the transaction for a plain key. Only some commands read it. Null if the rollback needs none, or has nothing to apply.',
    ),
  commandTarget: commandTarget.optional(),
  commands: z
    .array(z.string())
    .describe(
      'Shell commands, to run in this order. A patch or a replacement fails instead of overwriting a later edit. Empty if there is nothing to apply. Without a known context, they fail until a variable names one.',
    ),
  objects: z
    .array(
      z.object({
        title: z.string().describe('The kind, namespace and name.'),
        action: z.enum(['replace', 'create', 'delete']),
        before: z.string().describe('The latest recorded object without server-managed fields. Empty if it is gone.'),
        after: z.string().describe('The document in the file, with binary entries described by their size.'),
        unified: z.string(),
        simplified: z.boolean().optional().describe('True if `unified` may mark equal lines, because too many differ.'),
      }),
    )
    .describe('The objects that the commands change.'),
  unchanged: z.number().int().describe('The number of objects in the file that already have this state.'),
  related: z.number().int().optional().describe('The number of other objects that `related=true` covers, if any.'),
  transaction: z
    .number()
    .int()
    .optional()
    .describe('The number of keys that the revision wrote, if there are several.'),
  sealed: z.boolean().optional().describe('True if the commands or the patch lack a credential that `unseal` opens.'),
  truncated: z.boolean().describe('True if the file changes more objects than are listed, or may do so.'),
  notes: z
    .array(z.string())
    .optional()
    .describe('Present only for a plain key. What its transaction does or leaves out.'),
  advice: z.array(advice).describe('What to know first, such as a GitOps tool that would undo the rollback.'),
  helm: helmPreview.optional().describe('Present if Helm rolls back a release.'),
  patch: z
    .object({
      revision: int64,
      summary: z.string(),
      file: z
        .object({ name: z.string(), text: z.string(), hasCredentials })
        .nullable()
        .describe('A JSON patch. Null with conflicts.'),
      command: z.string().nullable(),
      isLatest: z.boolean().optional().describe('True if the object has no later change that the patch would keep.'),
      conflicts: z.array(z.string()).describe('The JSON pointers of the fields that have changed again.'),
      advice: z.array(advice).describe('What to know before applying the patch instead of the commands.'),
    })
    .nullish()
    .describe(
      'Undoes only the change that `undo` names, or the first edit of `key` after `at`, as a patch file for that one object.',
    ),
  noPatchReason: z.string().optional().describe('Why `patch` is null.'),
})
export type RollbackResponse = z.infer<typeof rollbackResponse>
