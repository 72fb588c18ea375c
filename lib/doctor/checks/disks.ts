import { limits } from '../../core/cluster/limits'
import { formatMetric } from '../../format/units'
import { type Check, etcdDocs, failed, lackOfMetrics, passedIfSeen, unknown, warning } from '../check'
import { minObservations } from '../facts'

const operations = [
  { fact: 'fsync', label: 'WAL fsync', limit: limits.fsyncSeconds.doctor },
  { fact: 'commit', label: 'backend commit', limit: limits.commitSeconds.doctor },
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
      operations.flatMap(({ fact, label, limit }) => {
        const { p99Seconds = 0, period } = member[fact] ?? {}
        const detail = `The p99 of a ${label} on ${member.name} is ${seconds(p99Seconds)} ${period}. etcd expects less than ${seconds(limit.warning)}.`
        return p99Seconds > limit.warning ? { detail, risksOutage: p99Seconds >= limit.critical } : []
      }),
    )
    if (slow.length > 0)
      return (slow.some(({ risksOutage }) => risksOutage) ? failed : warning)(
        slow.map(({ detail }) => detail),
        "Put etcd's data directory on an SSD that nothing else uses. On a cloud volume, raise its IOPS.",
      )
    const isCounted = facts.members.some(({ fsync, fsyncCount }) => fsync === undefined && fsyncCount !== undefined)
    const isScraped = facts.origin !== 'files' && facts.members.some(({ startedMs }) => startedMs !== undefined)
    const down = facts.members.filter(({ isHealthy, version }) => isHealthy === false && version === undefined)
    if (down.length > 0 && down.length === facts.members.length) return unknown('No member responded.')
    const peakSeconds = Math.max(...facts.members.map(({ fsync }) => fsync?.peakSeconds ?? 0))
    const stall = peakSeconds > limits.fsyncSeconds.doctor.warning ? ` It briefly reached ${seconds(peakSeconds)}.` : ''
    return passedIfSeen(
      facts,
      (member) => member.fsync !== undefined && !down.includes(member),
      isCounted || isScraped ? `Fewer than ${minObservations} WAL fsyncs were measured.` : lackOfMetrics(facts),
      `The highest p99 of a WAL fsync is ${seconds(Math.max(...facts.members.map(({ fsync }) => fsync?.p99Seconds ?? 0)))}.${stall}`,
    )
  },
}
