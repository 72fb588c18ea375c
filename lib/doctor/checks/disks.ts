import { formatMetric } from '../../format/units'
import { type Check, etcdDocs, failed, lackOfMetrics, passedIfSeen, warning } from '../check'
import { minObservations } from '../facts'

/** The limits are from etcd's FAQ. An fsync of half the default election timeout risks an outage. */
const operations = [
  { fact: 'fsync', label: 'WAL fsync', limitSeconds: 0.01, outageSeconds: 0.5 },
  { fact: 'commit', label: 'backend commit', limitSeconds: 0.025, outageSeconds: Number.POSITIVE_INFINITY },
] as const

const seconds = (value: number) => formatMetric(value, 'seconds')

export const disks: Check = {
  id: 'disks',
  topic: 'Storage',
  title: 'Disk latency',
  why: 'Every write waits for the disk. A leader whose disk stalls misses its heartbeats and is replaced.',
  source: `${etcdDocs}/faq/#performance`,
  run(facts) {
    const slow = facts.members.flatMap((member) =>
      operations.flatMap(({ fact, label, limitSeconds, outageSeconds }) => {
        const { p99Seconds = 0, period } = member[fact] ?? {}
        const detail = `The p99 of a ${label} on ${member.name} is ${seconds(p99Seconds)} ${period}. etcd expects less than ${seconds(limitSeconds)}.`
        return p99Seconds > limitSeconds ? { detail, risksOutage: p99Seconds >= outageSeconds } : []
      }),
    )
    if (slow.length > 0)
      return (slow.some(({ risksOutage }) => risksOutage) ? failed : warning)(
        slow.map(({ detail }) => detail),
        "Put etcd's data directory on an SSD that nothing else uses. On a cloud volume, raise its IOPS.",
      )
    const hasMetrics = facts.members.some(({ startedMs }) => startedMs !== undefined)
    return passedIfSeen(
      facts,
      ({ fsync }) => fsync !== undefined,
      hasMetrics ? `Fewer than ${minObservations} writes were synced to the disk.` : lackOfMetrics(facts),
      `The highest p99 of a WAL fsync is ${seconds(Math.max(...facts.members.map(({ fsync }) => fsync?.p99Seconds ?? 0)))}.`,
    )
  },
}
