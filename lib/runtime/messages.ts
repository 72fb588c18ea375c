import type { MessagePort } from 'node:worker_threads'
import { z } from 'zod'
import type { PluginCredential } from '../apiserver/execPlugin'
import { demoSteps, type StreamTopic } from '../contract/plain'
import { jobTopics } from '../store/commits'

/** The IPC messages between the main process and its children. Receivers validate every message. */

const settingsInput = z.object({
  variables: z.record(z.string(), z.string().optional()),
  cwd: z.string(),
  defaultDatabase: z.string(),
  /** The port that the web server opened, if it is not the configured one. */
  listeningPort: z.number().optional(),
  files: z.map(z.string(), z.custom<Uint8Array>((bytes) => bytes instanceof Uint8Array).nullable()),
  srvRecords: z.map(z.string(), z.array(z.object({ name: z.string(), port: z.number() }))),
})
/** Everything that settings are computed from. The same input gives the same settings in every process. */
export type SettingsInput = z.infer<typeof settingsInput>

/** Sent to the collector and the alert engine at startup and after each reload. They never read the file themselves. */
export const configureMessage = z.object({
  /** The input at startup. Settings that need a restart are always computed from this input. */
  started: settingsInput,
  reloaded: settingsInput.nullable(),
  demoEndpoints: z.array(z.string()).nullable(),
  /** The credentials that `connect` got from plugins. With them, the collector needs no second sign-in. */
  pluginCredentials: z.map(z.string(), z.custom<PluginCredential>()).optional(),
})
export type ConfigureMessage = z.infer<typeof configureMessage>

/** Sent to the collector after a commit that can give one of its background jobs work. */
export const jobCommitMessage = z.object({ committed: z.enum(jobTopics) })
export type JobCommitMessage = z.infer<typeof jobCommitMessage>

export interface AlertThreadData {
  readonly owner: string
  readonly storePort: MessagePort
}

/** Sent by a child. A failed child restarts, but a `permanent` failure of the collector or demo stops the service. */
export const childReport = z.discriminatedUnion('type', [
  z.object({ type: z.literal('ready'), endpoints: z.array(z.string()).optional() }),
  z.object({ type: z.literal('progress'), step: z.enum(demoSteps) }),
  z.object({ type: z.literal('failed'), message: z.string(), permanent: z.boolean() }),
  z.object({ type: z.literal('clock'), nowMs: z.number() }),
  z.object({ type: z.literal('commit'), topics: z.array(z.custom<StreamTopic>()).readonly() }),
])
export type ChildReport = z.infer<typeof childReport>
