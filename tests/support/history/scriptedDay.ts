import { member } from '../../../lib/contract'
import { timeOf } from '../../../lib/core/time/instant'
import { minuteMs } from '../../../lib/core/time/lengths'
import { recordMetrics } from '../../../lib/demo/history/recordMetrics'
import { recordPolls } from '../../../lib/demo/history/recordPolls'
import { createRandom } from '../../../lib/demo/random'
import { analyzeStored } from '../../../lib/history/analysis/analyzeStored'
import { createCluster } from './agedCluster'
import { type ReplayedWrite, replayedCluster } from './replayedCluster'

/** Records a day of the demo's controllers in which people do only what a script says, with the default alert rules. */

type World = ReturnType<typeof createCluster>['world']

export interface Day {
  readonly name?: string
  /** Adds the cluster to the database of another day. */
  readonly beside?: { readonly databaseUrl: string }
  readonly startMs: number
  readonly minutes: number
  /** What happens in each minute since the start. */
  readonly script?: Readonly<Record<number, (world: World) => void>>
  /** These come after the script, and no controller reacts to them. */
  readonly later?: readonly ReplayedWrite[]
  /** The leader crashes at `crashAt`, and is down for 100 seconds. Nobody observes the members in `blind`. */
  readonly etcd?: {
    readonly crashAt?: number
    readonly isUnseenAfterwards?: boolean
    readonly blind?: readonly [from: number, to: number]
  }
}

export const setImage =
  (name: string, image: string, manager = 'kubectl-set') =>
  ({ objects }: World) =>
    objects.update(objects.get('Deployment', 'shop', name), { manager }, (draft) => {
      draft.spec.template.spec.containers[0].image = image
    })

export const setEntry =
  (name: string, entry: string, value: string) =>
  ({ objects }: World) =>
    objects.update(objects.get('ConfigMap', 'shop', name), { manager: 'kubectl-edit' }, (draft) => {
      draft.data[entry] = value
    })

const activeMinutes = 14

export async function scriptedDay({ name, beside, startMs, minutes, script = {}, later = [], etcd }: Day) {
  const { world, clock, stepControllers, read, take } = createCluster(startMs - 10 * minuteMs)
  const msOf = (minute: number) => startMs + minute * minuteMs
  const isActive = (minute: number) =>
    [...Object.keys(script), etcd?.crashAt].some((at) => minute >= Number(at) && minute < Number(at) + activeMinutes)
  const writesOf = ({ commits }: ReturnType<typeof take>) =>
    commits.flatMap(({ events, atMs }) =>
      events.map(({ key, type, value }) => ({ atMs, key: `${key}`, value: type === 'delete' ? null : value })),
    )
  // The controllers run only around the script, so a schedule would be missed.
  for (const job of world.objects.list('CronJob'))
    world.objects.update(job, { manager: 'helm' }, ({ spec }) => Object.assign(spec, { suspend: true }))
  for (; clock.atMs < startMs - 5 * minuteMs; clock.atMs += 3_000) stepControllers()
  const setup = writesOf(take())
  for (let minute = 0; minute < minutes; minute++) {
    clock.atMs = msOf(minute) + 1_000
    script[minute]?.(world)
    for (; isActive(minute) && clock.atMs < msOf(minute + 1) - 3_000; clock.atMs += 3_000) stepControllers()
    read()
  }
  const day = take()
  const replay = {
    name,
    databaseUrl: beside?.databaseUrl,
    setup,
    startMs,
    writes: [...writesOf(day), ...later],
    audit: day.auditEvents,
    settings: etcd && !etcd.isUnseenAfterwards ? healthyAt(msOf(minutes)) : undefined,
  }
  const cluster = await replayedCluster(replay)
  if (etcd !== undefined) {
    const [from, to] = etcd.blind ?? [minutes, minutes]
    for (const [first, last] of [
      [0, from],
      [to, minutes],
    ])
      if (first < last) await recordMembers(cluster, msOf(first), msOf(last), msOf(etcd.crashAt ?? Infinity))
  }
  for (let minute = 0; minute < minutes;) {
    do minute++
    while (minute < minutes && !isActive(minute - 1) && !isActive(minute) && minute % 30 !== 0)
    const clock = { nowMs: () => msOf(minute) }
    if (etcd !== undefined) await analyzeStored({ ...cluster, clock }, cluster.cluster.name)
    await cluster.runUntil(msOf(minute), isActive(minute - 1) ? 30_000 : 30 * minuteMs)
  }
  return { ...cluster, msOf }
}

/** The part of a status document by which an alert sees that its members work again. */
function healthyAt(atMs: number) {
  const unknown =
    'version latencyMs error raftTerm raftIndex raftAppliedIndex revision dbSizeBytes dbSizeInUseBytes quotaBytes hash'
  const members = [1, 2, 3].map((at) =>
    member.parse({
      ...Object.fromEntries(unknown.split(' ').map((name) => [name, null])),
      id: `a${at}`,
      name: `etcd-${at}`,
      clientUrls: [],
      peerUrls: [],
      knownBugs: [],
      seenAt: timeOf(atMs),
      healthy: true,
      isLeader: at === 2,
      isLearner: false,
    }),
  )
  return { members, healthy: true, alarmsKnown: true, leader: { memberId: 'a2', name: 'etcd-2', since: null } }
}

async function recordMembers({ writer, cluster }, fromMs: number, toMs: number, lostMs: number) {
  const election = { kind: 'crash', from: 0, to: 1, term: 3n, lostMs, atMs: lostMs + 1_400 }
  const story = {
    elections: [election],
    backupsMs: [],
    leaderAt: (atMs: number) =>
      atMs < election.atMs ? { index: atMs < lostMs ? 0 : null, term: 2n } : { index: 1, term: 3n },
    isDown: (member: number, atMs: number) => member === 0 && lostMs <= atMs && atMs < lostMs + 100_000,
    hasSlowDisk: () => false,
  }
  const members = [1, 2, 3].map((at) => ({ id: `a${at}`, name: `etcd-${at}`, dbSizeBytes: 1e7 }))
  const readings = [{ atMs: fromMs, revision: 1n, compactRevision: 0n, sizeBytes: 1e7 }]
  const past = {
    writer,
    cluster,
    fromMs,
    toMs,
    story,
    members,
    maxFiles: 65_536,
    readings,
    random: createRandom(1).next,
  }
  await recordMetrics(past)
  await recordPolls(past)
}
