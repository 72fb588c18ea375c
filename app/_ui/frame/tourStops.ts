import { formatClockShort, formatCount, formatDuration } from '@/app/_client/format'
import type { Cluster, LeaderChange, WorkloadsAnswer } from '@/lib/contract'

/** The tour: three words, each on the screen that it belongs to, and the way to one's own cluster. Pure. */

interface TourStop {
  readonly id: 'revision' | 'leader' | 'drift' | 'connect'
  /** What the button before it says. */
  readonly name: string
  readonly screen: string
  readonly title: string
  readonly meaning: string
}

/** The way in leads to the first. */
export const tourStops: readonly TourStop[] = [
  {
    id: 'revision',
    name: 'revisions',
    screen: 'revisions',
    title: 'Every write gives the whole database a new number, its revision.',
    meaning: 'So a revision names one moment, of which etcdscope keeps every key.',
  },
  {
    id: 'leader',
    name: 'the leader',
    screen: 'members',
    title: 'One member leads, and puts all writes in order.',
    meaning: 'When it is lost, nothing can be written until the others have elected another.',
  },
  {
    id: 'drift',
    name: 'drift',
    screen: 'workloads',
    title: 'Kubernetes keeps here what should run and what does run.',
    meaning: 'Where the two differ, that is drift: controllers work on it until it is gone.',
  },
  {
    id: 'connect',
    name: 'your own cluster',
    screen: 'settings/connect',
    title: 'All of this was made up.',
    meaning: 'Connect your own cluster: what etcdctl needs is enough, and each step is tried here first.',
  },
]

interface Known {
  readonly cluster: Pick<Cluster, 'storedRevision' | 'leader'>
  readonly changes: readonly LeaderChange[] | undefined
  readonly workloads: WorkloadsAnswer['counts'] | undefined
}

/** What the cluster does just now, in a sentence; empty while that is not known. */
export function tourWords(stop: TourStop['id'], { cluster, changes, workloads }: Known): string {
  if (stop === 'revision') {
    return cluster.storedRevision === null ? '' : `Just now it is at ${formatCount(Number(cluster.storedRevision))}.`
  }
  if (stop === 'leader') {
    const lost = changes?.find(({ classification }) => classification === 'unplanned')
    const now = cluster.leader === null ? 'Nobody leads at the moment.' : `${cluster.leader.name} leads now.`
    if (lost === undefined) return now
    const gap = formatDuration(lost.leaderlessMs)
    return `${now} The last one was lost at ${formatClockShort(Date.parse(lost.at))}, and for up to ${gap} nobody led.`
  }
  if (stop === 'drift' && workloads !== undefined) {
    const all = Object.values(workloads).reduce((sum, count) => sum + count, 0)
    const off = all - (workloads.Current ?? 0)
    return off === 0 ? `All ${all} workloads are as they should be now.` : `${off} of ${all} workloads drift now.`
  }
  return ''
}
