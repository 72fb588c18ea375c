import { apiLimits, createApiClient, type PluginContext } from '../../apiserver'
import { surveyCluster } from '../../collector/survey/surveyCluster'
import type { ClusterSettings } from '../../config/settings'
import { systemClock as clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import type { Facts } from '../../doctor/facts'
import { findDistribution } from './distributions'
import { testConnection } from './testConnection'

interface Options {
  readonly apiOnly: boolean
  readonly signal: AbortSignal
  /** Shows the prompt of a credential plugin. */
  readonly terminal: PluginContext['terminal']
}

/** With the start of the program and the output, `doctor` then takes at most 30 s. */
const deadlineMs = 24_000

/** Surveys a cluster that is not recorded. If it cannot be reached, it rejects with the step that failed and its fix. */
export async function surveyEntry(
  cluster: ClusterSettings,
  { apiOnly, terminal, ...options }: Options,
): Promise<Facts> {
  const { kubernetes, metricsUrls } = cluster
  const client = kubernetes && createApiClient({ settings: kubernetes, clock, limits: apiLimits, terminal })
  // The time that a user needs to sign in does not count.
  await client?.signIn()
  const signal = AbortSignal.any([options.signal, AbortSignal.timeout(deadlineMs)])
  const diagnosis = testConnection(cluster, terminal).catch((error: unknown) => error)
  const { name, pods, advice } = client && !apiOnly ? await findDistribution(client, signal) : { name: '' }
  const metricsPods = cluster.metricsPods ?? (metricsUrls.length === 0 && name !== 'OpenShift' ? pods : undefined)
  const facts = await surveyCluster(
    { ...cluster, ...(metricsPods && { metricsPods }) },
    { clock, signal, measuresLoad: true },
  )
  if (facts.members.length > 0) return facts
  if (facts.storage === undefined || cluster.endpoints.length > 0) {
    const failure = await Promise.race([diagnosis, clock.sleep(deadlineMs, signal)])
    if (failure instanceof Error) throw failure
    if (failure === undefined || cluster.endpoints.length > 0)
      throw new AppError('UNREACHABLE', facts.notes[0] ?? 'The cluster did not respond.')
  }
  return advice === undefined ? facts : { ...facts, notes: [...facts.notes, advice] }
}
