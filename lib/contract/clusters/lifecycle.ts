import { z } from 'zod'
import { clusterName, time } from '../api/common'
import { undecidedClasses } from '../history/retention'

/** Reloading the configuration, and renaming, archiving and deleting clusters. */

const configurationStatus = z.object({
  file: z.string().nullable().describe('Null if only environment variables are used.'),
  loadedAt: time.describe('When the configuration in effect was read.'),
  error: z.string().nullable().describe('Why the last reload failed. The previous configuration stays in effect.'),
  needsRestart: z.array(z.string()).describe('Settings that changed in the file, but apply only after a restart.'),
})
export type ConfigurationStatus = z.infer<typeof configurationStatus>

export const configurationResponse = configurationStatus.extend({
  undecidedRetention: z.array(z.object({ cluster: z.string(), classes: undecidedClasses })),
})

export const renameClusterInput = z.strictObject({
  name: z.string().trim().pipe(clusterName).describe('The new name.'),
})

export const deleteClusterQuery = z.object({
  confirm: z.string().max(100).describe('Must repeat the name of the cluster.'),
})

export const clusterChanged = z.object({
  name: clusterName,
  notes: z.array(z.string()).describe('What you still have to change or check.'),
})
