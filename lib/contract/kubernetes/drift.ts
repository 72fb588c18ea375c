import { z } from 'zod'
import { int64, pageOf, pageParams, time } from '../api/common'
import { change } from '../history/change'

/** Schemas for the hand edits that are still in effect on objects that Helm, Argo CD or Flux manage. */

export const driftSource = z.object({
  tool: z.enum(['Helm', 'Argo CD', 'Flux']),
  kind: z.string().describe('release, Application, Kustomization or HelmRelease.'),
  namespace: z.string().nullable(),
  name: z.string(),
})
export type DriftSource = z.infer<typeof driftSource>

const driftNote = z.enum([
  'before-recording',
  'expired',
  'too-old',
  'gap',
  'unknown-author',
  'may-be-adopted',
  'earlier-edit',
])
export type DriftNote = z.infer<typeof driftNote>

const driftField = z.object({
  path: z.string(),
  op: z.enum(['add', 'remove', 'replace', 'unknown']).describe('unknown means that the managed value is not recorded.'),
  managed: z.unknown().optional().describe('The value without hand edits. Absent if it is unset, unknown or redacted.'),
  present: z.unknown().optional().describe('Absent if the field was removed, or is redacted.'),
  redacted: z.boolean().optional(),
  shortened: z.boolean().optional().describe('True if the values are excerpts that start near their first difference.'),
})
export type DriftField = z.infer<typeof driftField>

const driftEdit = z.object({
  key: z.string(),
  resource: z.string(),
  kind: change.shape.kind,
  namespace: z.string().nullable(),
  name: z.string(),
  source: driftSource,
  op: z.enum(['update', 'delete']),
  fields: z.array(driftField).describe('Up to 100 fields. Empty for a deletion, or if they are unknown.'),
  fieldCount: z.number().int(),
  at: time.nullable().describe("Without a revision, it is the time of the field manager's last write."),
  manager: z.string().nullable(),
  by: change.shape.by,
  epoch: z.number().int(),
  revision: int64.nullable().describe('Null if the write itself is not recorded.'),
  canUndo: z.boolean().describe('Whether `rollback` has the earlier values. Pass it `key`, and `revision` as `undo`.'),
  notes: z.array(driftNote).describe('What is unknown about the edit, or limits its undo.'),
})
export type DriftEdit = z.infer<typeof driftEdit>

export const driftQuery = z.object({
  namespace: z.string().min(1).max(253).optional(),
  q: z.string().max(200).optional().describe('Text in the name of the object, its release or application, or a field.'),
  offset: z.coerce.number().int().min(0).max(10_000_000).optional().describe('Edits to skip. A cursor overrides it.'),
  ...pageParams,
})

export const driftResponse = pageOf(driftEdit).extend({
  total: z.number().int().describe('The number of matching edits. They are listed newest first.'),
  objects: z.number().int().describe('The number of objects that have them.'),
  managedObjects: z.number().int().describe('The number of existing objects that a tool manages.'),
  isComplete: z
    .boolean()
    .describe('False if a caveat concerns the present state, so that an empty list is not an all-clear.'),
  otherManagers: z
    .array(z.string())
    .describe('The other clients that have configured managed objects. They count as automation.'),
})

export const handEditOutcome = z
  .enum(['in-effect', 'reverted', 'replaced', 'adopted', 'unmanaged', 'restoring'])
  .describe('replaced means by another hand edit. restoring means that the edit itself ended a drift.')
export type HandEditOutcome = z.infer<typeof handEditOutcome>
