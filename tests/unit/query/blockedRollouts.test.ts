// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
import { objectContext } from '@/lib/alerts/notify/message/objectContext'
import { explain } from '@/lib/query/explain/explain'
import { openSituations } from '../../support/history/recordedSituations'
import { readRecording } from '../../support/history/situationRecording'
import { runCli } from '../../support/product/runCli'

/** Replays tests/acceptance/situations/blockedSituations.ts, in which each printed command has made its workload ready. */

const recording = readRecording(new URL('../../fixtures/kubernetes/blocked.br', import.meta.url))
const questionOf = (name: string, isHealthy = false) =>
  recording.questions.find((one) => one.situation === `blocked-${name}` && one.isHealthy === isHealthy)

/** Replays the recording up to a time, so that this time is the present. */
async function recordedUntil(endMs: number) {
  const { snapshot, items } = recording.sources.etcd
  const earlier = items.filter(({ receivedAtMs }) => receivedAtMs <= endMs)
  const lastRevision = earlier.at(-1).events.at(-1).modRevision
  const sources = { ...recording.sources, etcd: { snapshot, items: earlier } }
  const history = await openSituations('etcd', { ...recording, endMs, lastRevision, sources })
  onTestFinished(() => history.close())
  const scope = { reader: history.reader, nowMs: endMs, version: '' }
  const ask = (key: string, atMs = endMs) => explain(scope, { cluster: 'prod', key, at: new Date(atMs).toISOString() })
  return { ...history, scope, ask }
}

async function whileBlocked(name: string) {
  const { key, atMs, cause, situation: namespace } = questionOf(name)
  const history = await recordedUntil(atMs)
  const explanation = await history.ask(key)
  const alert = { cluster: 'prod', labels: { kind: explanation.kind, namespace, name: 'web' }, annotations: {} }
  const { brief } = await objectContext(history.scope, alert, new Date(atMs).toISOString(), false)
  return { ...explanation, history, brief, blamed: cause?.changes[0].revision }
}

describe('a rollout that waits for what its old Pod holds', () => {
  it.each([
    ['volume', 'claim data', '"type":"Recreate"'],
    ['port', 'host port 8071/TCP', '"type":"Recreate"'],
    ['affinity', 'anti-affinity', '"maxUnavailable":1'],
  ])('blames the strategy and not the image (%s)', async (name, held, patch) => {
    const { state, causes, suspects, brief } = await whileBlocked(name)
    expect({ state, suspects }).toEqual({ state: 'problem', suspects: [] })
    expect(causes[0]).toMatchObject({ kind: 'Deployment', change: null, summary: expect.stringContaining(held) })
    expect(causes[0].remedy.command).toContain(
      `--context "\${CONTEXT_OF_prod:?}" patch deployment/web -n blocked-${name}`,
    )
    expect(brief).toMatchObject({ cause: expect.stringContaining(held), next: expect.stringContaining(patch) })
  })

  it.each(['foreign-port', 'image'])('still blames the edit if the old Pod is not in the way (%s)', async (name) => {
    const { causes, blamed } = await whileBlocked(name)
    expect(causes[0]).toMatchObject({ revision: blamed, canRollBack: true })
    expect(causes[0].remedy).toBeUndefined()
  })
})

describe('a StatefulSet with a failing Pod', () => {
  it.each(['corrected', 'reverted'])('says to delete the Pod, and offers no rollback (%s)', async (name) => {
    const { symptom, causes, blamed, brief, history, key } = await whileBlocked(name)
    expect(symptom.summary).toContain('is not replaced, although its template was changed')
    expect(causes[0]).toMatchObject({ revision: blamed, canRollBack: false, reverted: false })
    expect(brief.next).toContain(`Delete Pod blocked-${name}/web-2`)
    const { out, err } = await runCli(['explain', key], { env: { DATABASE_URL: history.databaseUrl } })
    expect(out + err).toContain(causes[0].remedy.command)
    expect(out + err).not.toContain('--undo')
  })

  it('offers the rollback while a new Pod would fail too', async () => {
    const { causes, blamed } = await whileBlocked('uncorrected')
    expect(causes[0]).toMatchObject({ revision: blamed, canRollBack: true })
    expect(causes[0].remedy).toBeUndefined()
  })
})

it('offers no step for a past problem that has ended', async () => {
  const { ask } = await recordedUntil(recording.endMs)
  for (const name of ['volume', 'port', 'affinity', 'corrected', 'reverted', 'parallel']) {
    const [blocked, ended] = [questionOf(name), questionOf(name, true)]
    expect((await ask(ended.key, ended.atMs)).state, name).toBe('healthy')
    const { causes } = blocked ? await ask(blocked.key, blocked.atMs) : { causes: [] }
    expect(
      causes.filter(({ canRollBack, remedy }) => canRollBack || remedy),
      name,
    ).toEqual([])
  }
})
