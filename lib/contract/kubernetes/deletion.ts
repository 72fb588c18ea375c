import { z } from 'zod'
import { time } from '../api/common'

export const pendingDeletion = z.object({
  key: z.string(),
  resource: z.string(),
  kind: z.string(),
  namespace: z.string().nullable(),
  name: z.string(),
  since: time.describe('When the deletion was requested.'),
  waitsFor: z
    .array(z.object({ finalizer: z.string(), words: z.string() }))
    .describe('The remaining finalizers and the component that removes each one.'),
  remarks: z
    .array(z.string())
    .describe('Status messages from the object, such as the objects that remain in a namespace.'),
})
export type PendingDeletion = z.infer<typeof pendingDeletion>
