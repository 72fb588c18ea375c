import { describe, expect, it } from 'vitest'
import { MemberRecorder } from '@/lib/collector/members/memberRecorder'
import { AppError } from '@/lib/core/errors'
import { FailureLog } from '@/lib/core/failureLog'
import type { LeaderChangeInput, MemberStateInput } from '@/lib/store'
import { createFakeWriter } from '../../support/fakes/fakeWriter'

const states: MemberStateInput[] = [{ memberId: 'a', name: 'm1', state: 'leader', term: 2n }]
const change = (term: bigint): LeaderChangeInput => ({
  atMs: 0,
  term,
  fromMemberId: 'a',
  fromName: 'm1',
  toMemberId: 'b',
  toName: 'm2',
  leaderlessMs: 1,
  planned: false,
  elections: 1,
  revision: null,
})

function recorder() {
  const writer = createFakeWriter()
  const logs: string[] = []
  const memberRecorder = new MemberRecorder(
    { id: 1, name: 'c' },
    writer,
    { pausedAfterMs: () => 5_000, intervalFactor: () => 1 },
    new FailureLog((message) => logs.push(message)),
  )
  return { writer, logs, recorder: memberRecorder }
}

describe('MemberRecorder', () => {
  it('stores member states and leader changes in order', async () => {
    const { writer, recorder: memberRecorder } = recorder()
    for (const atMs of [1, 2_001, 4_001]) memberRecorder.enqueue([{ states, atMs }], atMs === 2_001 ? [change(3n)] : [])
    await memberRecorder.settle()
    expect(writer.polls.map((l) => l.atMs)).toEqual([1, 2_001, 4_001])
    expect(writer.changes.map((c) => c.term)).toEqual([3n])
  })

  it('extends unchanged states periodically, and up to the last poll before a change or stop', async () => {
    const { writer, recorder: memberRecorder } = recorder()
    const nextTerm = states.map((state) => ({ ...state, term: 3n }))
    for (let atMs = 0; atMs <= 4_500; atMs += 500) memberRecorder.enqueue([{ states, atMs }], [])
    for (const atMs of [5_000, 5_500]) memberRecorder.enqueue([{ states: nextTerm, atMs }], [])
    await memberRecorder.settle()
    expect(writer.polls.map((l) => l.atMs)).toEqual([0, 2_000, 4_000, 4_500, 5_000, 5_500])
  })

  it('stores the last poll before a pause, so that the gap starts there', async () => {
    const { writer, recorder: memberRecorder } = recorder()
    for (const atMs of [0, 1_000, 9_000]) memberRecorder.enqueue([{ states, atMs }], [])
    await memberRecorder.settle()
    expect(writer.polls.map((l) => l.atMs)).toEqual([0, 1_000, 9_000])
  })

  it('keeps leader changes across a store outage, and logs it once', async () => {
    const { writer, logs, recorder: memberRecorder } = recorder()
    writer.refuse = new AppError('STORE_UNWRITABLE', 'The disk is full.')
    for (const term of [3n, 4n]) {
      memberRecorder.enqueue([{ states, atMs: Number(term) }], [change(term)])
      await memberRecorder.settle()
    }
    writer.refuse = null
    await memberRecorder.settle()
    expect(writer.changes.map((c) => c.term)).toEqual([3n, 4n])
    expect(writer.polls.map((l) => l.atMs)).toEqual([3, 4])
    expect(logs).toEqual(['The disk is full.', 'resolved: The disk is full.'])
  })

  it('drops the oldest polls during a long outage to stay within its limit', async () => {
    const { writer, recorder: memberRecorder } = recorder()
    writer.refuse = new Error('disk full')
    for (let atMs = 0; atMs < 500; atMs++) {
      memberRecorder.enqueue([{ states, atMs }], [])
      await memberRecorder.settle()
    }
    writer.refuse = null
    await memberRecorder.settle()
    expect(writer.polls.length).toBeLessThanOrEqual(120)
    expect(writer.polls.at(-1)?.atMs).toBe(499)
  })
})
