import { systemClock } from '@/lib/core/clock'
import type { Member } from '@/lib/simulation'
import { bytesOf, seededRandom } from '../../support/generators/seededRandom'
import { GroundTruth } from './groundTruth'
import { memberNames, runWorld, type SharedDatabase, type World, type WorldPlan, type WorldResult } from './runWorld'

/** A fault that a schedule can inject. The cluster has recovered when its promise resolves. */
type Fault = (world: World, truth: GroundTruth) => Promise<void>

export interface Schedule {
  readonly plan: WorldPlan
  readonly faults: readonly (keyof typeof faults)[]
}

const someMember = ({ etcd, random }: World): Member => {
  const { members } = etcd.cluster
  const member = members[Math.floor(random() * members.length)]
  if (member === undefined) throw new Error('the cluster has no members')
  return member
}

const someTimeMs = ({ random }: World, maxMs: number) => random() * maxMs

const faults = {
  async cutConnections(world) {
    for (let n = 0; n < 3; n++) {
      world.etcd.resetConnections(someMember(world))
      await writeFor(world, someTimeMs(world, 1_000))
    }
  },
  async lateAnswers(world, truth) {
    const member = someMember(world)
    const injector = world.faultInjectors.get(member.config.name)
    if (injector === undefined) return
    injector.lateMs = someTimeMs(world, 4_000)
    world.note(`${member.config.name} responds up to ${injector.lateMs.toFixed()} ms late`)
    // With a delay above 750 ms, the recorder may show the member as down. With a shorter delay it must not.
    const endOutage = injector.lateMs > 750 ? truth.down(member) : () => undefined
    await writeFor(world, someTimeMs(world, 10_000))
    injector.lateMs = 0
    endOutage()
  },
  async refusedCalls(world, truth) {
    // The members may be shown as down. If Status requires root, a read-only user polls members with reads, so a
    // rejected read looks like an outage.
    const endOutage = world.etcd.cluster.members.map((member) => truth.down(member))
    for (const member of world.faultInjectors.values()) member.rejectedShare = 0.5
    await writeFor(world, someTimeMs(world, 5_000))
    for (const member of world.faultInjectors.values()) member.rejectedShare = 0
    for (const done of endOutage) done()
  },
  /** Deletes a key and puts it again in one transaction. etcd allows that if the deleted range is open-ended. */
  async deletedAndPutAgain(world) {
    const { leader } = world.etcd.cluster
    if (leader === null) return
    for (const value of ['first', 'second']) {
      await world.etcd.cluster.propose(leader, ({ keyspace }) => {
        const commit = keyspace.write((transaction) => {
          transaction.delete('again')
          transaction.put(Buffer.from('again'), Buffer.from(value), 0n)
        })
        return { commit, response: null }
      })
    }
  },
  async memberAway(world, truth) {
    const member = someMember(world)
    const endOutage = truth.down(member, true)
    world.etcd.stop(member, world.random() < 0.5 ? 'asked' : 'killed')
    await writeFor(world, 1_000 + someTimeMs(world, 15_000))
    world.etcd.start(member)
    endOutage()
  },
  async memberCutOff(world) {
    const { cluster } = world.etcd
    const member = someMember(world)
    cluster.isolate(member)
    await writeFor(world, someTimeMs(world, 12_000))
    cluster.reconnect(member)
  },
  async laggingMember(world, truth) {
    const member = someMember(world)
    const endDoubt = truth.timesInDoubt()
    member.setLag(someTimeMs(world, 20_000))
    await writeFor(world, someTimeMs(world, 15_000))
    member.setLag(0)
    endDoubt()
  },
  async movedLeader(world) {
    world.etcd.cluster.moveLeader(someMember(world))
    await writeFor(world, someTimeMs(world, 4_000))
  },
  async compaction(world, truth) {
    compact(world, truth)
    await writeFor(world, someTimeMs(world, 2_000))
  },
  async compactedWhileAway(world, truth) {
    await whileUnreachable(world, truth, async () => {
      await writeFor(world, someTimeMs(world, 10_000))
      compact(world, truth)
      if (world.random() < 0.5) await writeFor(world, someTimeMs(world, 3_000))
    })
  },
  async recorderRestarted(world) {
    await world.recorder.stop()
    await writeFor(world, someTimeMs(world, 20_000))
    world.recorder.start()
  },
  async fullStore(world) {
    world.store.isFull = true
    await writeFor(world, someTimeMs(world, 10_000))
    world.store.isFull = false
  },
  async slowStore(world) {
    world.store.slowMs = someTimeMs(world, 1_000)
    await writeFor(world, someTimeMs(world, 10_000))
    world.store.slowMs = 0
  },
  async expiredTokens(world) {
    world.etcd.auth.expireTokens()
    if (world.random() < 0.5) world.etcd.resetConnections(someMember(world))
    await writeFor(world, someTimeMs(world, 2_000))
  },
  async leases(world) {
    const { cluster } = world.etcd
    const id = BigInt(1 + Math.floor(world.random() * 1e9))
    const member = someMember(world)
    await cluster.propose(member, ({ keyspace }) => {
      keyspace.grant(id, 3)
      const commit = keyspace.write((transaction) => {
        for (const n of [1, 2, 3]) transaction.put(Buffer.from(`leased/${n}`), Buffer.from('short-lived'), id)
      })
      return { commit, response: null }
    })
    if (cluster.leader !== null) cluster.leases.renew(id)
    await writeFor(world, someTimeMs(world, 6_000))
  },
  async repeatedEvents(world) {
    for (const member of world.faultInjectors.values()) member.repeatedShare = 0.5
    world.etcd.resetConnections(someMember(world))
    await writeFor(world, someTimeMs(world, 8_000))
    for (const member of world.faultInjectors.values()) member.repeatedShare = 0
  },
  /** Builds a backlog that is large enough to make the recorder catch up with several concurrent watchers. */
  async farBehind(world) {
    await world.recorder.stop()
    for (let n = 0; n < 2_500; n++) await write(world)
    world.recorder.start()
    await writeFor(world, 2_000)
  },
  async pausedObserver(world) {
    const member = world.faultInjectors.get(someMember(world).config.name)
    // Late responses ensure that requests are in flight when the process stalls.
    if (member !== undefined) member.lateMs = 300
    for (let n = 0; n < 4; n++) {
      await writeFor(world, someTimeMs(world, 1_500))
      world.time.stall(someTimeMs(world, 6_000))
    }
    if (member !== undefined) member.lateMs = 0
  },
  async wrongClock(world, truth) {
    const ms = (world.random() < 0.5 ? 1 : -1) * 10_000
    const endDoubt = truth.timesInDoubt()
    world.time.shiftWallClock(ms)
    await writeFor(world, someTimeMs(world, 10_000))
    world.time.shiftWallClock(-ms)
    endDoubt()
    await writeFor(world, 3_000)
  },
  async restoredAsAnother(world, truth) {
    await restore(world, truth, `token-${truth.incarnations.length}`)
  },
  async restoredAsItself(world, truth) {
    await restore(world, truth, 'etcd-cluster')
  },
} satisfies Record<string, Fault>

/** Makes all members unreachable for the recorder, while the cluster keeps running. */
async function whileUnreachable({ etcd }: World, truth: GroundTruth, meanwhile: () => Promise<void>): Promise<void> {
  const endOutage = etcd.cluster.members.map((member) => truth.down(member))
  for (const member of etcd.cluster.members) etcd.setReachable(member, false)
  await meanwhile()
  for (const member of etcd.cluster.members) etcd.setReachable(member, true)
  for (const done of endOutage) done()
}

/**
 * Restores a backup, sometimes while the recorder cannot reach the cluster. In that case, the restored cluster's
 * revision may pass the last recorded revision before the recorder reconnects.
 */
async function restore(world: World, truth: GroundTruth, token: string): Promise<void> {
  const { etcd, recorder, random } = world
  const leader = etcd.cluster.leader
  if (leader === null) return
  const backup = leader.state.keyspace.clone()
  await writeFor(world, 1_000 + someTimeMs(world, 4_000))
  await recorder.recorded(truth.head, truth.incarnations.length)
  const begin = () => {
    etcd.restore(backup, token)
    truth.begin(backup)
  }
  if (random() < 0.4) begin()
  else {
    await whileUnreachable(world, truth, async () => {
      begin()
      await writeFor(world, someTimeMs(world, 8_000))
    })
  }
  await write(world)
  await recorder.recorded(truth.head, truth.incarnations.length)
}

function compact({ etcd, random }: World, truth: GroundTruth): void {
  const { leader } = etcd.cluster
  if (leader === null) return
  const { keyspace } = leader.state
  const oldest = keyspace.compactRevision < 1n ? 1n : keyspace.compactRevision
  const revision = keyspace.revision - BigInt(Math.floor(random() * Number(keyspace.revision - oldest)))
  if (revision <= oldest) return
  const compacted = etcd.cluster.propose(leader, (state) => {
    state.keyspace.compact(revision)
    return { commit: null, response: null }
  })
  // Only a completed compaction can justify a gap. A restore or a stop may interrupt the proposal.
  compacted.then(
    () => truth.incarnation.compactions.push(revision),
    () => undefined,
  )
}

/** Writes for `ms`, with a random mix of short and long pauses. */
async function writeFor(world: World, ms: number): Promise<void> {
  const untilMs = world.time.elapsedMs() + ms
  while (world.time.elapsedMs() < untilMs) {
    await write(world)
    await systemClock.sleep(world.random() < 0.5 ? world.random() * 100 : world.random() * 2_500)
  }
}

/** Writes one transaction of puts and deletes. It picks from only 12 keys, so that keys are written repeatedly. */
async function write({ etcd: { cluster }, random }: World): Promise<void> {
  const { leader } = cluster
  if (leader === null) return
  const changes = Array.from({ length: random() < 0.7 ? 1 : 1 + Math.floor(random() * 5) }, () => ({
    key: Buffer.from(`app/${Math.floor(random() * 12)}`),
    value: random() < 0.2 ? null : bytesOf(random, Math.floor(random() * 60)),
  }))
  const distinct = [...new Map(changes.map((change) => [change.key.toString(), change])).values()]
  // Imitates a transaction that deletes an open-ended range and puts some of its keys again.
  const deletesFirst = random() < 0.05
  await cluster.propose(leader, ({ keyspace }) => {
    const commit = keyspace.write((transaction) => {
      for (const { key } of deletesFirst ? distinct : []) transaction.delete(key.toString('latin1'))
      for (const { key, value } of distinct) {
        if (value === null) transaction.delete(key.toString('latin1'))
        else transaction.put(key, value, 0n)
      }
    })
    return { commit, response: null }
  })
}

function scheduleOf(random: () => number): Schedule {
  const isProxy = random() < 0.15
  const user: WorldPlan['user'] | null = random() < 0.3 ? (random() < 0.5 ? 'reader' : 'root') : null
  const version = random() < 0.3 ? (['3.4.20', '3.5.30', '3.6.12'][Math.floor(random() * 3)] ?? '') : '3.5.21'
  const configured = random() < 0.2 ? ['m1'] : memberNames
  const plan: WorldPlan = {
    isProxy,
    version,
    configured,
    ...(random() < 0.3 ? { fragmentBytes: 150 } : {}),
    ...(user === null ? {} : { user }),
  }
  const names = Object.keys(faults) as (keyof typeof faults)[]
  const count = 1 + Math.floor(random() * 3)
  return { plan, faults: Array.from({ length: count }, () => names[Math.floor(random() * names.length)] ?? 'leases') }
}

export async function runSeed(database: SharedDatabase, seed: number): Promise<WorldResult<GroundTruth>> {
  const schedule = scheduleOf(seededRandom(seed))
  return await runWorld(database, seed, schedule.plan, (world) => {
    world.note(`— ${JSON.stringify(schedule.plan)}`)
    return runSchedule(world, schedule.faults)
  })
}

export async function runSchedule(world: World, chosen: Schedule['faults']): Promise<GroundTruth> {
  const truth = new GroundTruth(world.etcd)
  const { leases } = world.etcd.cluster
  await writeFor(world, someTimeMs(world, 2_000))
  for (const name of chosen) {
    world.note(`— ${name}`)
    await faults[name](world, truth)
    world.note(`— ${name} is over, at revision ${truth.head}`)
  }
  await writeFor(world, 500)
  await write(world)
  while (leases.count > 0) await systemClock.sleep(1_000)
  await world.recorder.recorded(truth.head, truth.incarnations.length)
  await systemClock.sleep(3_000)
  return truth
}
