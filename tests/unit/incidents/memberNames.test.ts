// @module-tag exhaustive
// @module-tag replay

import { afterAll, expect, it } from 'vitest'
import { withoutLogs } from '../../support/history/changeEvidence'
import { analysisOf, incidentsOf } from '../../support/history/diagnoseEvidence'
import { type Evidence, storeAllFaults } from '../../support/history/faultEvidence'
import { type Naming, renamed } from '../../support/history/renameMembers'

/** A member is its ID, so no choice of names may change what an incident says about it. */

const { all, close } = await storeAllFaults()
afterAll(close)

const everywhere = (name: string) => ({ listed: name, shown: name, source: name, peer: name })
const swapped = (name: string) => ({ m0: 'm2', m1: 'm0', m2: 'm1' })[name] ?? name
const addressOf = (name: string) => `10.0.0.${9 - Number(name.slice(1))}:2379`

const namings: Record<string, Naming> = {
  'are all named default': (name, id) => ({ ...everywhere('default'), shown: `default@${addressOf(name)}`, peer: id }),
  'are all named default, and were stored without an address': (_, id) => ({ ...everywhere('default'), peer: id }),
  'have swapped names': (name) => everywhere(swapped(name)),
}

/** Lists the severity and all causes of each incident, with the IDs of their members. */
async function causesOf(evidence: Evidence, original: Evidence): Promise<string[]> {
  const originalName = (name: string) => {
    const at = evidence.states.findIndex((one) => [one.name, `${one.name}-${one.memberId}`].includes(name))
    return original.states[at]?.name ?? name
  }
  const incidents = await incidentsOf(evidence, await analysisOf(evidence))
  return incidents.map(({ severity, causes }) => {
    const texts = causes.map(
      ({ confidence, kind, members }) => `${confidence} ${kind} [${members.map(originalName).sort()}]`,
    )
    return `${severity}: ${texts[0]}, then ${texts.slice(1).sort()}`
  })
}

const cases: { evidence: Evidence; causes: string[] }[] = []
for (const evidence of [...all, ...all.map(withoutLogs)])
  cases.push({ evidence, causes: await causesOf(evidence, evidence) })

it.each(Object.keys(namings))('finds the same causes if the members %s', async (title) => {
  expect(cases.filter(({ causes }) => causes.length > 0).length).toBeGreaterThan(150)
  const differences = []
  for (const { evidence, causes } of cases) {
    const found = await causesOf(renamed(evidence, namings[title]), evidence)
    if (`${found.toSorted()}` !== `${causes.toSorted()}`)
      differences.push(`${evidence.name}: ${causes.join(' | ')}\n  became ${found.join(' | ')}`)
  }
  expect(differences.join('\n')).toBe('')
})
