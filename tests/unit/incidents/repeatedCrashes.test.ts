import { expect, it } from 'vitest'
import { memberCrash } from '@/lib/incidents/detectors/memberCrash'

it.each([
  ['cp3 crashed twice', ['cp3', 'cp3'], undefined],
  ['cp3 possibly crashed 3 times', ['cp3', 'cp3', 'cp3'], 'cp3 restarted'],
  ['3 crashes: cp3 twice and cp1 once', ['cp3', 'cp1', 'cp3'], undefined],
])('combines crashes as "%s"', (title, names, suspectedTitle) => {
  const findings = names.map((name, fromMs) => ({
    kind: 'member-crash',
    members: [name],
    fromMs,
    suspectedTitle,
    evidence: [],
  }))
  expect(memberCrash.combine(findings).title).toBe(title)
})
