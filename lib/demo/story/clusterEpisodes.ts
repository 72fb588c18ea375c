import type { Clock } from '../../core/clock'
import { errorMessage } from '../../core/errors'
import { findLeader, moveLeader } from '../etcd/leadership'
import type { LocalCluster } from '../etcd/localCluster'
import type { Random } from '../random'

export interface ClusterSchedule {
  readonly firstLeaderMoveMs: number
  readonly firstMemberStopMs: number
  /** The approximate interval between later episodes. */
  readonly everyMs: number
  readonly awayMs: number
}

export const laptopSchedule: ClusterSchedule = {
  firstLeaderMoveMs: 600_000,
  firstMemberStopMs: 1_200_000,
  everyMs: 900_000,
  awayMs: 12_000,
}

type Episode = 'move' | 'stop-follower' | 'stop-leader' | 'kill-leader'

/** Cycles through leader transfers, follower stops, leader stops and leader kills until the signal aborts. */
export async function runClusterEpisodes(options: {
  cluster: LocalCluster
  schedule: ClusterSchedule
  random: Random
  clock: Clock
  signal: AbortSignal
  log: (line: string) => void
}): Promise<void> {
  const { schedule, random, clock, signal, log } = options
  await clock.sleep(schedule.firstLeaderMoveMs, signal)
  await attempt('move')
  await clock.sleep(schedule.firstMemberStopMs - schedule.firstLeaderMoveMs, signal)
  await attempt('stop-follower')
  const rotation: readonly Episode[] = ['stop-leader', 'move', 'kill-leader', 'move', 'stop-follower']
  for (let round = 0; !signal.aborted; round++) {
    await clock.sleep(schedule.everyMs * (0.75 + random.next() / 2), signal)
    if (!signal.aborted) await attempt(rotation[round % rotation.length] ?? 'move')
  }

  /** Retries because the leader can be briefly unknown, during an election or on a busy machine. */
  async function attempt(episode: Episode): Promise<void> {
    for (let tries = 1; !signal.aborted; tries++) {
      try {
        await play(options, episode)
        return
      } catch (error) {
        if (tries === maxAttempts) {
          log(`demo: the ${episode} scenario failed: ${errorMessage(error)}`)
          return
        }
        await clock.sleep(1000, signal)
      }
    }
  }
}

const maxAttempts = 8

async function play(options: Parameters<typeof runClusterEpisodes>[0], episode: Episode): Promise<void> {
  const { cluster, schedule, random, log } = options
  const leader = await findLeader(cluster.endpoints)
  const followers = cluster.endpoints.map((_, index) => index).filter((index) => index !== leader.index)
  const follower = random.pick(followers)
  const nameOf = (index: number) => cluster.names[index] ?? ''
  if (episode === 'move') {
    log(`demo: leadership moves from ${nameOf(leader.index)} to ${nameOf(follower)}`)
    await moveLeader(cluster.endpoints, leader.index, leader.memberIds[follower] ?? '0')
    return
  }
  const target = episode === 'stop-follower' ? follower : leader.index
  const how = episode === 'kill-leader' ? 'killed' : 'stopped'
  log(`demo: ${nameOf(target)} is ${how} for ${schedule.awayMs / 1000} s`)
  await cluster.restartMember(target, how, schedule.awayMs)
}
