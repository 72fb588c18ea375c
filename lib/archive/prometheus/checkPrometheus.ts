import { maxSpanMs } from '../../collector/members/metrics/counterRates'
import type { ClusterSettings } from '../../config/settings'
import type { ConnectionResponse } from '../../contract'
import { prometheusSteps } from '../../contract/api/constants'
import { type Clock, systemClock } from '../../core/clock'
import { AppError, errorMessage } from '../../core/errors'
import { listMembers } from '../../etcd'
import { queryClient } from './client'
import { histogramProblem, type MissingHistogram, missingHistograms } from './histograms'
import { findHost } from './hostMetrics'
import { findTargets, noTargetsMessage } from './targets'

type Checked = ConnectionResponse['endpoints'][number]

/** Tests a cluster's Prometheus in the format of the connection check. Returns null if the cluster has none. */
export async function checkPrometheus(cluster: ClusterSettings, clock: Clock = systemClock): Promise<Checked | null> {
  const { prometheus: settings } = cluster
  if (settings === undefined) return null
  const members = cluster.endpoints.length === 0 ? null : await listMembers(cluster, clock)
  const nowMs = clock.nowMs()
  const query = queryClient(settings, new AbortController().signal)
  const steps: Checked['steps'] = []
  const add = (step: Checked['steps'][number]['step'], outcome: 'passed' | 'failed' | 'not-needed', detail: string) =>
    steps.push({ step, outcome, detail, remedy: null })
  try {
    await query('vector(1)', nowMs)
    add('query', 'passed', 'Prometheus responds to queries.')
    // Skip the remaining steps if no members were found. The connection check of the etcd endpoints reports why.
    if (members?.length === 0) return { endpoint: settings.url, steps }
    const [identity, period] = [
      { match: settings.match, members },
      { fromMs: nowMs - maxSpanMs, toMs: nowMs },
    ]
    const targets = await findTargets(query, identity, period)
    if (targets.length === 0) throw new AppError('NOT_FOUND', noTargetsMessage(identity))
    const missing = members?.filter(({ id }) => !targets.some((target) => target.id === id)) ?? []
    const scraped = targets.map(({ name, instance }) => (name === instance ? name : `${name} at ${instance}`))
    const rest =
      missing.length === 0 ? '' : ` It has no recent samples of ${missing.map(({ name }) => name).join(', ')}.`
    add('members', 'passed', `Prometheus scrapes ${scraped.join(', ')}.${rest}`)
    const lacking: MissingHistogram[] = []
    for (const target of targets) lacking.push(...(await missingHistograms(query, target, period)))
    const problem = histogramProblem(lacking)
    if (problem)
      steps.push({ step: 'metrics', outcome: 'failed', detail: `${problem.what}.`, remedy: `${problem.fix}.` })
    else add('metrics', 'passed', 'Prometheus keeps the classic histograms of the disks.')
    const hosts: string[] = []
    for (const target of targets) if (await findHost(query, target, period)) hosts.push(target.name)
    if (hosts.length > 0) add('hosts', 'passed', `node_exporter runs on the hosts of ${hosts.join(', ')}.`)
    else add('hosts', 'not-needed', "No node_exporter was found on the members' hosts. Host metrics are optional.")
  } catch (error) {
    add(prometheusSteps[steps.length] ?? 'hosts', 'failed', errorMessage(error))
  }
  return { endpoint: settings.url, steps }
}
