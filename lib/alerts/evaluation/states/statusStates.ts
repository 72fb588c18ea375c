import { unobservedMembersMetric, unreadableResourceMetric, writeSilenceMetric } from '@/lib/contract'
import { acceptRoleAdvice, expiryAdvice, smallerScopeAdvice } from '@/lib/format/unreadable'
import { lookbackMs } from '../dependencies'
import { statusRound } from '../endedSamples'
import { currentValue } from '../latestValue'
import type { RecordedState, SampledState, StateView } from './state'

/** Returns the series of a metric that the collector's latest status has, each with its value. */
function inLatestStatus(view: StateView, metric: string) {
  return view.series(metric).flatMap((series) => {
    const value = currentValue(metric, series, view)
    return value === null ? [] : { labels: series.labels, value }
  })
}

const maxNames = 4
const adviceByReason: Readonly<Record<string, string>> = { 'too-slow': smallerScopeAdvice([]), expired: expiryAdvice }

/** 1 for each resource that the cluster fails to serve. All lost permissions share one series, as they have one cause. */
export const resourceUnreadable: RecordedState = {
  kind: 'record',
  metrics: () => ({ [unreadableResourceMetric]: lookbackMs, [statusRound]: lookbackMs }),
  read: async (_reader, cluster) => (view) => {
    const all = inLatestStatus(view, unreadableResourceMetric).map(({ labels }) => labels)
    const failing = all
      .filter(({ reason }) => reason !== 'forbidden')
      .map((details) => ({
        labels: { resource: details.resource ?? '' },
        value: 1,
        details: {
          ...details,
          advice: adviceByReason[details.reason ?? ''] ?? 'Other clients probably cannot list the resource either.',
        },
      }))
    const forbidden = all.filter(({ reason }) => reason === 'forbidden')
    if (forbidden.length === 0) return failing
    // The best known resources, such as Nodes and Secrets, have the shortest names.
    const names = forbidden.map(({ resource = '' }) => resource).sort((a, b) => a.length - b.length)
    // The samples can be fewer than the resources, so the text has no count.
    const resource = `${names.slice(0, maxNames).join(', ')}${names.length > maxNames ? ' and others' : ''}`
    const details = { ...forbidden[0], resource, advice: acceptRoleAdvice(cluster.name) }
    return [...failing, { labels: { reason: 'forbidden' }, value: 1, details }]
  },
}

/** It has no labels, so that another member or cause starts no second alert. */
export const membersUnobserved: SampledState = {
  kind: 'samples',
  metrics: () => ({ [unobservedMembersMetric]: lookbackMs, [statusRound]: lookbackMs }),
  at: (view) =>
    inLatestStatus(view, unobservedMembersMetric).map(({ labels, value }) => ({ labels: {}, value, details: labels })),
}

export const kubernetesSilentSeconds: SampledState = {
  kind: 'samples',
  metrics: () => ({ [writeSilenceMetric]: lookbackMs, [statusRound]: lookbackMs }),
  at: (view) => inLatestStatus(view, writeSilenceMetric),
}
