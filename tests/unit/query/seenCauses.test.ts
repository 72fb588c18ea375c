// @module-tag slow

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { explain } from '@/lib/query/explain/explain'
import { openSituations, type RecordedSituations } from '../../support/history/recordedSituations'
import { readRecording, type SituationRecording } from '../../support/history/situationRecording'

/** Replays tests/acceptance/situations/evidenceSituations.ts. The expected causes come from the log of its driver. */

const recording = readRecording(new URL('../../fixtures/kubernetes/evidence.br', import.meta.url))
const questionOf = (name: string) => recording.questions.find(({ situation }) => situation === `seen-${name}`)
const blamed = (name: string) => questionOf(name).cause.changes[0].revision

function replaying(source: 'etcd' | 'apiserver', replayed: SituationRecording) {
  let history: RecordedSituations
  beforeAll(async () => {
    history = await openSituations(source, replayed)
  })
  afterAll(() => history.close())
  return (name: string) => {
    const { key, atMs } = questionOf(name)
    const scope = { reader: history.reader, nowMs: history.quietUntilMs, version: '' }
    return explain(scope, { cluster: 'prod', key, at: new Date(atMs).toISOString() })
  }
}

describe.each(['etcd', 'apiserver'] as const)('recorded through %s', (source) => {
  const ask = replaying(source, recording)

  it('suspects no value that was overwritten before the failing container started', async () => {
    const { suspects } = await ask('overwritten')
    expect(suspects[0].revision).toBe(blamed('overwritten'))
    expect(suspects.slice(1).map(({ summary }) => summary)).toEqual([
      expect.stringMatching(/app\.conf.*40/),
      expect.stringContaining('25s → 40s'),
    ])
  })

  it('suspects the edit of a line that a later edit of the file has kept', async () => {
    expect((await ask('kept-line')).suspects[0].revision).toBe(blamed('kept-line'))
  })

  it('suspects a scaling whose Pods do not become ready', async () => {
    expect(await ask('scaled')).toMatchObject({ causes: [], suspects: [{ revision: blamed('scaled') }] })
  })

  it('does not suspect a scaling whose Pods have worked', async () => {
    expect(await ask('scaled-earlier')).toMatchObject({ state: 'problem', causes: [], suspects: [] })
  })

  it.each(['no-port', 'no-pool'])('proves why no Node fits: %s', async (name) => {
    expect((await ask(name)).causes[0].revision).toBe(blamed(name))
  })
})

describe('without Nodes', () => {
  const isKept = ({ key }) => !String(key).startsWith('/registry/minions/')
  const { snapshot, items } = recording.sources.apiserver
  const apiserver = {
    snapshot,
    items: items.map((item) => ('events' in item ? { ...item, events: item.events.filter(isKept) } : item)),
  }
  const ask = replaying('apiserver', { ...recording, sources: { ...recording.sources, apiserver } })

  it('only suspects the scaling that created the unschedulable Pods', async () => {
    expect(await ask('no-port')).toMatchObject({ causes: [], suspects: [{ revision: blamed('no-port') }] })
  })

  it('does not blame the creation of a workload', async () => {
    expect(await ask('no-pool')).toMatchObject({ state: 'problem', causes: [] })
  })
})
