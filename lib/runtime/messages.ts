import { z } from 'zod'

/** What the processes of one start say to each other over IPC. Everything received is checked. */

const settingsInput = z.object({
  variables: z.record(z.string(), z.string().optional()),
  cwd: z.string(),
  defaultDatabase: z.string(),
  files: z.map(z.string(), z.custom<Uint8Array>((bytes) => bytes instanceof Uint8Array).nullable()),
  srvRecords: z.map(z.string(), z.array(z.object({ name: z.string(), port: z.number() }))),
})
/** Everything that settings are computed from. The same input gives the same settings in every process. */
export type SettingsInput = z.infer<typeof settingsInput>

/** To the collector and the alert engine, when they start and after each reload. They never read the file themselves. */
export const configureMessage = z.object({
  /** Settings that need a restart come from this input. */
  started: settingsInput,
  reloaded: settingsInput.nullable(),
  demoEndpoints: z.array(z.string()).nullable(),
})
export type ConfigureMessage = z.infer<typeof configureMessage>

/** From a child: `failed` is permanent (a person must act) when `permanent` is true; otherwise it is started again. */
export const childReport = z.discriminatedUnion('type', [
  z.object({ type: z.literal('ready'), endpoints: z.array(z.string()).optional() }),
  z.object({ type: z.literal('failed'), message: z.string(), permanent: z.boolean() }),
])
export type ChildReport = z.infer<typeof childReport>
