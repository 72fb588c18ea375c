import { startTimer } from '../core/clock'
import { AppError } from '../core/errors'
import { type Plugin, type PluginContext, type PluginCredential, pluginError, runPlugin } from './execPlugin'
import { PluginBackoff, type RetrySigns } from './pluginBackoff'

/** The current credential of each plugin. All clients of a process share it, so that a user signs in only once. */
export const pluginCredentials = new Map<string, PluginCredential>()

interface Run {
  readonly result: Promise<PluginCredential>
  /** It is passed on from each run of a plugin to the next. */
  readonly backoff: PluginBackoff
  readonly signs: RetrySigns | undefined
  endedMs?: number
  credential?: PluginCredential
  /** The plugin failed, or the API server rejects its new credential. */
  hasFailed?: boolean
}

/** The last run of each plugin. Its result is reused during a pause, so that failing watches do not each run it. */
const runs = new Map<string, Run>()

/** Returns the plugin's current credential, and runs the plugin if there is none. */
export async function credentialOf(
  plugin: Plugin,
  context: PluginContext,
  signs?: RetrySigns,
): Promise<PluginCredential> {
  const { clock, limits, terminal } = context
  const key = JSON.stringify(plugin)
  const known = pluginCredentials.get(key)
  if (known && clock.nowMs() < (known.renewAtMs ?? Number.POSITIVE_INFINITY)) return known
  let run = runs.get(key)
  if (run === undefined || clock.nowMs() >= nextRunMs(run, limits.pluginRetryMs))
    run = start(key, plugin, context, signs)
  else if (run.hasFailed && signs) void run.backoff.probe(signs, clock.nowMs(), limits.pluginRetryMs)
  const { result } = run
  if (terminal) return result
  // The plugin keeps running after this error, and a later request gets its credential.
  const { message } = pluginError(plugin, "has not finished. Follow its prompt in etcdscope's log, or run kubectl.")
  return new Promise((resolve, reject) => {
    const onTime = () => reject(new AppError('UNAUTHENTICATED', `A sign-in may be needed. ${message}`))
    result.then(resolve, reject).finally(startTimer(clock, limits.credentialMs, onTime))
  })
}

function nextRunMs({ endedMs, backoff, credential, hasFailed }: Run, firstPauseMs: number): number {
  if (endedMs === undefined) return Number.POSITIVE_INFINITY
  if (hasFailed) return endedMs + backoff.pauseMs(firstPauseMs)
  return Math.min(endedMs + firstPauseMs, credential?.renewAtMs ?? Number.POSITIVE_INFINITY)
}

function start(key: string, plugin: Plugin, context: PluginContext, signs: RetrySigns | undefined): Run {
  const backoff = runs.get(key)?.backoff ?? new PluginBackoff()
  const run: Run = { result: runPlugin(plugin, context), backoff, signs }
  backoff.started()
  runs.set(key, run)
  run.result.then(
    (credential) => {
      run.endedMs = context.clock.nowMs()
      run.credential = credential
      pluginCredentials.set(key, credential)
    },
    () => {
      run.endedMs = context.clock.nowMs()
      run.hasFailed = true
      backoff.failed(signs)
    },
  )
  return run
}

/** Only a credential that works ends the backoff, because a plugin can also keep returning a useless one. */
export function noteOutcome(credential: PluginCredential | null, outcome: 'accepted' | 'rejected'): void {
  for (const run of runs.values()) {
    if (run.credential !== credential) continue
    if (outcome === 'accepted') run.backoff.reset()
    else if (!run.hasFailed) run.backoff.failed(run.signs)
    run.hasFailed = outcome === 'rejected'
  }
}

/** Lets each failing plugin run for the next request, because a user is present. */
export function retryPlugins(): void {
  for (const { backoff } of runs.values()) backoff.request()
}

/** Discards a credential that the server rejected. A newer one is kept. */
export function dropCredential(rejected: PluginCredential | null): void {
  for (const [key, credential] of pluginCredentials) if (credential === rejected) pluginCredentials.delete(key)
}
