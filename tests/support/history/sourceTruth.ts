import type { TimeSpan } from '../../../lib/core/time/timeSpan'
import type { MemberStateInput } from '../../../lib/store'
import type { Action, SourceRecording } from './sourceRecording'

/** The ground truth of a recording. It uses the driver's actions and Raft's own log lines, and none of the product. */

export type SourceTruth = ReturnType<typeof truthOf>
type Kind = Action['action']

/** The process does not run. */
const halting: readonly Kind[] = ['power-off', 'kill', 'stop', 'freeze']
/** The member cannot vote. */
const failing: readonly Kind[] = [...halting, 'cut-off', 'isolate']

export function truthOf({ actions, logs, members, truth: { fromMs, toMs } }: SourceRecording) {
  const find = (kind: Kind, member: string | null, afterMs = 0) =>
    actions.find((one) => one.action === kind && one.member === member && one.atMs >= afterMs)
  /** A fault is in full effect from `doneMs` to `toMs`. It begins at `fromMs`, and its effects end at `healthyMs`. */
  const faults = actions.flatMap(({ action: kind, member, atMs, doneMs }) => {
    if (member === null || ![...failing, 'slow'].includes(kind)) return []
    const repair = find('repair', member, atMs)
    return { kind, member, fromMs: atMs, doneMs, toMs: repair?.atMs ?? toMs, healthyMs: repair?.doneMs ?? toMs }
  })

  const raft = Object.entries(logs)
    .flatMap(([member, text]) =>
      [...text.matchAll(/"ts":"([^"]+)","logger":"raft".*?"msg":"([^"]+)"/g)].map(([, time = '', message = '']) => ({
        member,
        message,
        // An election can take less than a millisecond.
        atMs: Date.parse(time) + Number(`0.${/\.\d{3}(\d*)/.exec(time)?.[1] ?? ''}`),
      })),
    )
    .sort((a, b) => a.atMs - b.atMs)
  const roles = raft.flatMap(({ member, atMs, message }) => {
    const leader = /^raft\.node: \w+ (?:elected leader|changed leader from \w+ to) (\w+)/.exec(message)?.[1]
    if (leader === undefined && !/^raft\.node: \w+ lost leader|^newRaft/.test(message)) return []
    return { member, atMs, leader: members.find(({ id }) => id === leader)?.name ?? null }
  })
  const elections = raft.filter(({ message }) => message.includes(' became leader at term '))
  const leaderChanges = elections.map(({ member: to, atMs }, index) => ({
    atMs,
    to,
    from: elections[index - 1]?.member ?? null,
    isPlanned: raft.some(
      (one) => one.member === to && /received MsgTimeoutNow/.test(one.message) && Math.abs(atMs - one.atMs) < 1_000,
    ),
  }))

  const hasHappened = (kind: Kind, member: string, atMs: number) =>
    (find(kind, member)?.atMs ?? Number.POSITIVE_INFINITY) <= atMs
  const isVoter = (member: string, atMs: number) =>
    !hasHappened('remove', member, atMs) && (!find('add-learner', member) || hasHappened('promote', member, atMs))
  const votersAt = (atMs: number) => members.map(({ name }) => name).filter((name) => isVoter(name, atMs))

  /** From the fault that takes the majority to the election that follows the repair. */
  const withoutQuorum = faults.flatMap(({ fromMs: atMs, toMs: repairedMs }): TimeSpan[] => {
    const failed = faults.filter((one) => failing.includes(one.kind) && one.fromMs <= atMs && atMs < one.toMs)
    if (failed.length * 2 < votersAt(atMs).length) return []
    return [{ fromMs: atMs, toMs: elections.find((one) => one.atMs > repairedMs)?.atMs ?? repairedMs }]
  })

  /** Returns the states that are true descriptions of a member. A member that is cut off has two. */
  function statesAt(member: string, atMs: number): MemberStateInput['state'][] {
    const fault = faults.find((one) => one.member === member && one.fromMs <= atMs && atMs < one.healthyMs)
    if (fault && halting.includes(fault.kind) && atMs >= fault.doneMs && atMs < fault.toMs) return ['down']
    const last = roles.findLast((one) => one.member === member && one.atMs <= atMs)
    if (last === undefined) return hasHappened('add-learner', member, atMs) ? ['down', 'no-leader'] : []
    // A removed member exits after a second.
    if (hasHappened('remove', member, atMs - 1_000)) return ['down']
    const following = isVoter(member, atMs) ? 'follower' : 'learner'
    const role = last.leader === null ? 'no-leader' : last.leader === member ? 'leader' : following
    return fault && [...halting, 'cut-off'].includes(fault.kind) ? [role, 'down'] : [role]
  }

  return {
    fromMs,
    toMs,
    members,
    actions,
    faults,
    leaderChanges,
    withoutQuorum,
    votersAt,
    statesAt,
    /** Every time at which the truth can change. */
    edgesMs: [...roles.map(({ atMs }) => atMs), ...actions.flatMap(({ atMs, doneMs }) => [atMs, doneMs])],
  }
}
