// @module-tag exhaustive
// @module-tag slow

import { describe, expect, it } from 'vitest'
import { hourMs, minuteMs, played, startMs } from '../../support/history/playedRuns'
import { finishJob, startJob } from '../../support/history/scheduledRuns'

const dayMs = 24 * hourMs
const stepMs = 10 * minuteMs

function run(script, name: string, isGood: boolean, { version = '1', metadata = {}, tookMs = 30_000 } = {}) {
  const template = { spec: { containers: [{ name: 'main', env: [{ name: 'APP_VERSION', value: version }] }] } }
  const key = startJob(script, name, { template }, metadata)
  script.atMs += tookMs
  finishJob(script, key, isGood ? 'Complete' : 'Failed')
  script.atMs += 30_000
  return key
}

const endReasonsOf = ({ transitions }) =>
  transitions.filter(({ kind }) => kind === 'resolved').map(({ alert }) => alert.annotations.end_reason)

describe('a failed hook', () => {
  const hookOf = (release: string, annotation = 'helm.sh/hook') => ({
    annotations: { [annotation]: 'pre-upgrade' },
    labels: { 'app.kubernetes.io/instance': release },
  })

  it.each([
    ['of Helm with a fixed name', 'migrate', 'migrate', hookOf('shop')],
    ['of Helm with the revision in its name', 'migrate-2', 'migrate-3', hookOf('shop')],
    ['of Argo CD', 'migrate', 'migrate', hookOf('shop', 'argocd.argoproj.io/hook')],
  ])('%s ends when it succeeds for another version', async (_name, first, second, metadata) => {
    const cluster = await played((script) => {
      const failed = run(script, first, false, { metadata })
      if (first === second) script.remove(failed)
      script.remove(run(script, second, true, { metadata, version: '2' }))
    })
    expect([cluster.shape, await cluster.problems()]).toEqual([[], []])
  })

  it.each([
    ['another hook of its release', 'seed', 'shop'],
    ['the hook of another release', 'migrate-3', 'blog'],
  ])('is not ended by %s', async (_name, name, release) => {
    const { shape } = await played((script) => {
      script.remove(run(script, 'migrate-2', false, { metadata: hookOf('shop') }))
      run(script, name, true, { metadata: hookOf(release) })
    })
    expect(shape).toEqual(['firing migrate'])
  })
})

describe('a failed Job in a deleted namespace', () => {
  const namespace = { apiVersion: 'v1', kind: 'Namespace', spec: {} }
  const create = (script, name: string) =>
    script.create(`/registry/namespaces/${name}`, namespace, { manager: 'helm' }, false)
  const failAndDelete = (script, afterMs = 0) => {
    const key = run(script, 'test', false)
    script.atMs += afterMs
    script.remove(key)
    script.remove('/registry/namespaces/ops')
  }

  it.each([false, true])('does not notify (the namespace is created again: %s)', async (isCreatedAgain) => {
    const cluster = await played((script) => [failAndDelete(script), isCreatedAgain && create(script, 'ops')])
    expect([cluster.shape, await cluster.problems()]).toEqual([[], []])
    expect((await cluster.request('workloads', { runs: 'grouped' })).items).toEqual([])
  })

  it('is closed, and not resolved, if it had notified', async () => {
    expect(endReasonsOf(await played((script) => failAndDelete(script, 30 * minuteMs)))).toEqual(['subject-gone'])
  })

  it('notifies if the deletion was earlier, or that of another namespace', async () => {
    const { shape } = await played((script) => {
      failAndDelete(script)
      create(script, 'ops')
      create(script, 'other')
      script.remove(run(script, 'test', false))
      script.remove('/registry/namespaces/other')
    })
    expect(shape).toEqual(['firing test'])
  })
})

describe('a nightly Job with a time to live', () => {
  const nights = (results: readonly boolean[]) => (script) => {
    for (const [night, isGood] of results.entries()) {
      script.atMs = startMs + minuteMs + night * dayMs
      script.remove(run(script, `backup-${1041 + night}`, isGood, { tookMs: night === 1 ? 3 * hourMs : minuteMs }))
    }
  }

  it('is one alert until a run succeeds', async () => {
    const cluster = await played(nights([false, false, true]), { stepMs: 3 * stepMs, forMs: hourMs })
    expect([cluster.shape, endReasonsOf(cluster)]).toEqual([['firing backup', 'resolved backup'], [undefined]])
  })

  it('is one alert until the runs stop coming', async () => {
    const cluster = await played(nights([false, false]), { stepMs: 6 * stepMs, forMs: 2 * dayMs })
    expect([cluster.shape, endReasonsOf(cluster)]).toEqual([['firing backup', 'resolved backup'], ['not-repeated']])
  })
})
