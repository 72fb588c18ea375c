// @module-tag replay
// @module-tag exhaustive

import { describe, expect, it } from 'vitest'
import { ProblemRecorder } from '@/lib/history/problems/record/problemRecorder'
import { readDay } from '@/tests/support/days/dayRecording'
import { playAfterwards, playLive } from '@/tests/support/days/playDay'
import { isLongRun } from '@/tests/support/longRun'

/** Compares every surface with what was injected into a real control plane. See tests/acceptance/README.md. */

const inGate = [
  ['faults-1', 'etcd'],
  ['faults-2', 'apiserver'],
  ['calm-3', 'etcd'],
] as const
const withOtherSource = inGate.map(([name, source]) => [name, source === 'etcd' ? 'apiserver' : 'etcd'] as const)

/** Both runs have their times compared with the truth, which leaves them some seconds to differ. */
const outlines = (incidents) =>
  incidents
    .map(({ title, severity, to, problem: { objects, cause, isProven, fix } }) =>
      [
        `${severity}, ${to === null ? 'open' : 'over'}: ${title}`,
        `objects ${objects.map(({ kind, name }) => `${kind} ${name}`).sort()}`,
        `${isProven ? 'cause' : 'suspect'} ${cause?.change ? cause.revision : cause?.name}`,
        `fix ${fix?.change ? fix.revision : fix?.name}`,
      ].join('; '),
    )
    .sort()

describe.each(isLongRun ? [...inGate, ...withOtherSource] : inGate)('the day %s, recorded from %s', (name, source) => {
  let live: ReturnType<typeof playLive> | undefined
  const playedLive = () => (live ??= playLive(readDay(name), source, ProblemRecorder))

  it('was played to its end', () => {
    const { failures, faults } = readDay(name)
    expect(failures).toEqual([])
    expect(faults.length).toBeGreaterThanOrEqual(name.startsWith('calm') ? 0 : 10)
  })

  it('shows the true problems on every surface, during and after each fault', async () => {
    expect((await playedLive()).mismatches).toEqual([])
  })

  it('has the same incidents if it is analyzed afterwards', async () => {
    const { mismatches, incidents } = await playAfterwards(readDay(name), source, ProblemRecorder)
    expect.soft(mismatches).toEqual([])
    expect(outlines(incidents)).toEqual(outlines((await playedLive()).incidents))
  })
})
