import { expect, it } from 'vitest'
import { remainderOf } from '@/lib/incidents/present'

const quota = { kind: 'quota-exceeded', opens: 'critical', fromMs: 80_000, toMs: 200_000 }

it.each([
  ['has ended', 60_000, ['quota-exceeded']],
  ['still lasts', 200_000, undefined],
])('describes what is left of an incident whose lost quorum %s', (_, toMs, kinds) => {
  const causes = [{ kind: 'quorum-lost', opens: 'critical', fromMs: 0, toMs }, quota]
  const rest = remainderOf({ severity: 'critical', causes, effects: [], symptoms: [] }, 200_000)
  expect(rest?.causes.map(({ kind }) => kind)).toEqual(kinds)
  expect(rest?.severity).toBe(kinds && 'critical')
})
