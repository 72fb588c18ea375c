import { seededRandom } from '../../../support/generators/seededRandom'
import { truthOf } from './truth'

/** What goes wrong in one run. All times are seconds since its start. */

export interface Period {
  readonly from: number
  readonly to: number
}

export interface Fault extends Period {
  /** A `stop` is clean, and a leader hands over first. A `removal` takes a working member, and has no length. */
  readonly kind: 'crash' | 'freeze' | 'partition' | 'quota' | 'stop' | 'removal'
  /** Null for the quota, which stops the writes of the whole cluster. */
  readonly member: string | null
  /** True if the fault ends with the removal of its member. */
  readonly isRemoved?: boolean
  /** True if the member returns with another client URL, which it advertises. */
  readonly moves?: boolean
  /** True if clients keep writing to every member while the quota is full. */
  readonly hasWriters?: boolean
}

export interface Schedule {
  readonly members: readonly string[]
  readonly faults: readonly Fault[]
  readonly silences: readonly Period[]
  readonly receiverOutages: readonly Period[]
  /** The periods in which etcdscope is stopped. */
  readonly restarts: readonly Period[]
}

export const namesOf = (count: number) => Array.from({ length: count }, (_, index) => `m${index}`)

export const undisturbed = (members: readonly string[], faults: readonly Fault[]): Schedule => ({
  members,
  faults,
  silences: [],
  receiverOutages: [],
  restarts: [],
})

type Trouble = Omit<Fault, 'from' | 'to'> | { readonly kind: 'restart' }
/** A schedule without its times. `order` has the index of each trouble twice: for its start and for its end. */
interface Shape {
  readonly members: readonly string[]
  readonly troubles: readonly Trouble[]
  readonly order: readonly number[]
}

const troublesOf = (members: readonly string[]): Trouble[] => [
  ...members.flatMap((member): Trouble[] => [
    ...(['crash', 'freeze', 'partition'] as const).flatMap((kind) => [
      { kind, member },
      { kind, member, isRemoved: true },
    ]),
    { kind: 'removal', member, isRemoved: true },
  ]),
  { kind: 'quota', member: null },
  { kind: 'restart' },
]

/** These lie on both sides of the time limits of the code: 10, 20, 30, 40 and 60 seconds, and 2, 3 and 5 minutes. */
const pauses = [6, 14, 26, 35, 35, 50, 50, 70, 70, 70, 110, 130, 130, 200, 280, 320]
/** The same for 10 and 20 minutes. They are rare, because a run costs as much as it is long. */
const longPauses = [570, 660, 1_300]
const firstEvent = 30

function timed({ members, troubles, order }: Shape, pause: () => number): Schedule {
  const periods = troubles.map(() => ({ from: 0, to: 0 }))
  let at = firstEvent
  for (const [position, index] of order.entries()) {
    const isStart = order.indexOf(index) === position
    if (position > 0 && (isStart || troubles[index].kind !== 'removal')) at += pause()
    periods[index][isStart ? 'from' : 'to'] = at
  }
  const all = troubles.map((trouble, index) => ({ ...trouble, ...periods[index] }))
  return {
    ...undisturbed(
      members,
      all.filter((one): one is Fault => one.kind !== 'restart'),
    ),
    restarts: all.filter(({ kind }) => kind === 'restart').map(({ from, to }) => ({ from, to })),
  }
}

/** etcd needs a quorum to raise an alarm, to disarm it and to remove a member. It refuses a removal that costs the quorum. */
function isPossible(shape: Shape): boolean {
  const { troubles, order } = shape
  const { faults, restarts, members } = timed(shape, () => 10)
  const { isBroken, conditionAt, votersAt } = truthOf({ members, faults })
  const hasQuorum = (at: number) => !isBroken('quorum', at - 1) && !isBroken('quorum', at)
  const isNested = (some: readonly Period[]) => some.some((a) => some.some((b) => a.from < b.from && b.from < a.to))
  return (
    troubles.every(({ kind }, index) => kind !== 'removal' || order[order.indexOf(index) + 1] === index) &&
    !isNested(restarts) &&
    faults.every(({ kind, member, from, to, isRemoved }) => {
      if (isNested(faults.filter((other) => other.kind === kind && other.member === member))) return false
      if (kind === 'quota') return hasQuorum(from) && hasQuorum(to)
      if (conditionAt(member, to - 1) === 'removed') return false
      if (kind === 'removal' && isBroken(member, from - 1)) return false
      return !isRemoved || (hasQuorum(to) && votersAt(to) >= 2)
    })
  )
}

/** m0 leads at first, so the first trouble is on it or on one of its two equal followers. */
function shapesOfThreeMembers(): Shape[] {
  const members = namesOf(3)
  const [firsts, seconds] = [troublesOf(['m0', 'm1']), troublesOf(members)]
  const orders = [
    [0, 1, 0, 1],
    [0, 1, 1, 0],
    [0, 0, 1, 1],
  ]
  const isMirrored = (first: Trouble, second: Trouble) => !first.member && second.member === 'm2'
  return [
    ...firsts.map((trouble) => ({ members, troubles: [trouble], order: [0, 0] })),
    ...firsts.flatMap((first) =>
      seconds
        .filter((second) => !isMirrored(first, second))
        .flatMap((second) => orders.map((order) => ({ members, troubles: [first, second], order }))),
    ),
  ].filter(isPossible)
}

const pickFrom = <T>(items: readonly T[], random: () => number): T => items[Math.floor(random() * items.length)]

/** Three troubles on three or five members. Half of the shapes have a restart of etcdscope among them. */
function sampledShape(random: () => number): Shape {
  const members = namesOf(random() < 0.4 ? 5 : 3)
  const troubles = [0, 1, 2].map(() => pickFrom(troublesOf(members), random))
  if (random() < 0.5) troubles[2] = { kind: 'restart' }
  const order = [0, 0, 1, 1, 2, 2]
    .map((index) => ({ index, rank: random() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ index }) => index)
  const shape = { members, troubles, order }
  return isPossible(shape) ? shape : sampledShape(random)
}

/** Each member is stopped in turn, in any order, for less than the two minutes that a reboot may take. */
function rollingRestart(random: () => number): Schedule {
  const members = namesOf(random() < 0.3 ? 5 : 3)
  const first = Math.floor(random() * members.length)
  let at = firstEvent
  const faults = members.map((_, turn): Fault => {
    const [from, to] = [at, at + pickFrom([3, 8, 15, 35, 70, 100], random)]
    at = to + pickFrom([6, 14, 35, 70], random)
    return { kind: 'stop', member: members[(first + turn) % members.length], from, to }
  })
  return undisturbed(members, faults)
}

/** Two of three members fail together, and one returns at about the time of the page. Some pages wait for the receiver. */
function briefLoss(random: () => number): Schedule {
  const members = namesOf(3)
  const first = Math.floor(random() * 3)
  const lengths = [12 + Math.floor(random() * 24), pickFrom([15, 25, 45, 100, 200], random)]
  const faults = lengths.map((length, turn): Fault => {
    const from = firstEvent + turn * pickFrom([0, 0, 4], random)
    const kind = pickFrom(['crash', 'crash', 'freeze', 'partition'] as const, random)
    return { kind, member: members[(first + turn) % 3], from, to: from + length }
  })
  const receiverOutages = random() < 0.3 ? [{ from: 0, to: pickFrom([75, 100, 160, 400], random) }] : []
  return { ...undisturbed(members, faults), receiverOutages }
}

/** A member fails, and another follows. The first may have returned by then, at a new address. */
function secondFailure(random: () => number): Schedule {
  const members = namesOf(random() < 0.5 ? 5 : 3)
  const first = Math.floor(random() * members.length)
  const from = firstEvent + pickFrom([70, 130, 200, 320], random)
  const to = firstEvent + pickFrom([50, 110, 280, 450], random)
  return undisturbed(members, [
    { kind: 'crash', member: members[first], from: firstEvent, to, moves: random() < 0.7 },
    {
      kind: pickFrom(['crash', 'freeze'], random),
      member: members[(first + 1) % members.length],
      from,
      to: from + 200,
    },
  ])
}

const enumerated = shapesOfThreeMembers()
const sampledPerRound = 160
const rollingPerRound = 20
const briefPerRound = 40
const secondPerRound = 24
/** A round has every order of up to two troubles on three members, and samples of the rest. Each has other pauses. */
export const schedulesPerRound = enumerated.length + rollingPerRound + sampledPerRound + briefPerRound + secondPerRound

export function scheduleOf(seed: number): Schedule {
  const random = seededRandom(seed * 7_919 + 13)
  const pause = () => pickFrom(random() < 0.02 ? longPauses : pauses, random)
  const position = seed % schedulesPerRound
  if (position < enumerated.length) return timed(enumerated[position], pause)
  if (position < enumerated.length + rollingPerRound) return rollingRestart(random)
  if (position >= schedulesPerRound - secondPerRound) return secondFailure(random)
  if (position >= schedulesPerRound - secondPerRound - briefPerRound) return briefLoss(random)
  const schedule = timed(sampledShape(random), pause)
  const end = Math.max(firstEvent, ...schedule.faults.map(({ to }) => to))
  const sometimes = (maxLength: number): Period[] => {
    const from = Math.round(firstEvent + random() * end)
    return random() < 0.15 ? [{ from, to: from + Math.round(60 + random() * (maxLength - 60)) }] : []
  }
  return { ...schedule, silences: sometimes(300), receiverOutages: sometimes(480) }
}
