import { expect, it } from 'vitest'
import { chosenOperation } from '@/lib/cli/chosenOperation'
import { fingerprintOf } from '@/lib/kubernetes/redact/fingerprint'
import { search } from '@/lib/query/changes/search'
import { changeOperation } from '@/lib/query/operations/changeOperation'
import { rollback } from '@/lib/query/restore/rollback'
import type { ChangeInput } from '@/lib/store'
import { testDatabase } from '../store/testDatabase'
import { change, isoOf, timeOf } from '../workloads/testObjects'

const commit = 'a1b2c3d4'.repeat(5)
const argo = 'argocd-controller'
const object = (kind: string, name: string, parts: object, metadata: object = {}) => ({
  apiVersion: kind === 'Job' ? 'batch/v1' : 'v1',
  kind,
  metadata: { name, namespace: 'shop', uid: `${kind}-${name}`, ...metadata },
  ...parts,
})
const tracked = (kind: string, name: string, more = {}) => ({
  annotations: { 'argocd.argoproj.io/tracking-id': `x:/${kind}:shop/${name}`, ...more },
})
const config = (revision: number, name: string, op: string) => {
  const value = object('ConfigMap', name, { data: { v: `${revision}` } }, tracked('ConfigMap', name))
  return change(revision, 'configmaps', value, name, { manager: argo, op })
}
function application(revision: number, started: number, state: object = { phase: 'Running' }) {
  const operationState = { startedAt: isoOf(started), syncResult: { revision: commit }, ...state }
  const parts = { operation: { sync: { revision: commit } }, status: { operationState } }
  return change(revision, 'applications.argoproj.io', object('Application', 'x', parts), 'x')
}

async function historyOf(changes: readonly ChangeInput[]) {
  const { reader, append } = await testDatabase()
  await append(changes)
  const scope = { reader, nowMs: timeOf(1_000), version: 'test' }
  const pageOf = (id: string) => changeOperation(scope, { cluster: 'prod', id, limit: 200 })
  async function undoOf(id: string) {
    const page = await pageOf(id)
    const { objects, advice, commands } = await rollback(scope, { cluster: 'prod', ...page.undo })
    const actions = objects.map(({ action, title }) => `${action} ${title}`)
    const evidence = JSON.stringify({ title: page.title, changes: page.changes, actions, advice, commands })
    return { page, actions, advice, evidence }
  }
  return { scope, pageOf, undoOf }
}

it('does not run the previous hook again when it undoes a sync', async () => {
  const job = (revision: number, tag: string) => {
    const spec = {
      template: { spec: { restartPolicy: 'Never', containers: [{ name: 'm', image: `migrate:${tag}` }] } },
    }
    const status = { succeeded: 1, conditions: [{ type: 'Complete', status: 'True' }] }
    const metadata = { ...tracked('Job', 'migrate', { 'argocd.argoproj.io/hook': 'PostSync' }), uid: tag }
    const value = object('Job', 'migrate', { spec, status }, metadata)
    return change(revision, 'jobs', value, 'migrate', { manager: argo, op: 'create' })
  }
  const { undoOf } = await historyOf([
    config(1, 'a', 'create'),
    job(2, 'old'),
    application(200, 200),
    config(201, 'a', 'update'),
    // BeforeHookCreation is Argo CD's default policy.
    change(202, 'jobs', null, 'migrate', { manager: null }),
    job(203, 'new'),
  ])
  const { actions, evidence } = await undoOf('201')
  expect(actions, evidence).toEqual(['replace ConfigMap shop/a'])
  expect(evidence).toContain('hooks did is not undone: Job shop/migrate')
})

it('undoes all waves of a sync and what it pruned, but not the next sync', async () => {
  const { undoOf } = await historyOf([
    config(1, 'a', 'create'),
    config(2, 'b', 'create'),
    config(3, 'pruned', 'create'),
    config(4, 'next', 'create'),
    application(200, 200),
    config(201, 'a', 'update'),
    config(246, 'b', 'update'),
    change(247, 'configmaps', null, 'pruned', { manager: null }),
    application(248, 200, { phase: 'Succeeded', finishedAt: isoOf(248) }),
    application(250, 250),
    config(251, 'next', 'update'),
  ])
  const { page, actions } = await undoOf('246')
  expect(actions.sort()).toEqual([
    'create ConfigMap shop/pruned',
    'replace ConfigMap shop/a',
    'replace ConfigMap shop/b',
  ])
  expect([page.outcome.state, (await undoOf('251')).page.outcome.state]).toEqual(['applied', 'unknown'])
})

it('chooses the release that was named', async () => {
  function secret(revision: number, namespace: string, release: string, status: string): ChangeInput {
    const name = `sh.helm.release.v1.${release}.v2`
    const manifest = object('Secret', name, { type: 'helm.sh/release.v1' }, { namespace, labels: { status } })
    const fingerprint = fingerprintOf(Buffer.alloc(32), Buffer.from(JSON.stringify(manifest)), manifest, true)
    const key = Buffer.from(`/registry/secrets/${namespace}/${name}`)
    const op = status === 'deployed' ? 'update' : 'create'
    return change(revision, 'secrets', null, name, { key, namespace, op, fingerprint, manager: 'helm' })
  }
  const run = (at: number, namespace: string, name: string) => [
    secret(at, namespace, name, 'pending-upgrade'),
    secret(at + 1, namespace, name, 'deployed'),
  ]
  const { scope, pageOf } = await historyOf([
    ...run(1, 'prod', 'web'),
    ...run(100, 'prod', 'web-db'),
    ...run(200, 'preprod', 'web'),
  ])
  const source = { request: async (_, input) => ({ caveats: [], ...(await search(scope, { ...input, limit: 5 })) }) }
  const { id, others } = await chosenOperation(source, 'prod', 'prod/web')
  expect((await pageOf(id)).title, JSON.stringify(others.map(({ title }) => title))).toBe('Helm upgrade of web in prod')
})

it("rolls back all that the page of a Namespace's cleanup shows", async () => {
  const names = ['a', 'b', 'c']
  const space = (revision: number, metadata: object | null, op: string) => {
    const value = metadata && { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', uid: 'n', ...metadata } }
    const key = Buffer.from('/registry/namespaces/shop')
    return change(revision, 'namespaces', value, 'shop', { key, namespace: null, op, manager: null })
  }
  const { undoOf } = await historyOf([
    space(1, {}, 'create'),
    ...names.map((name, at) =>
      change(2 + at, 'configmaps', object('ConfigMap', name, { data: { v: '1' } }), name, { op: 'create' }),
    ),
    { ...space(200, { deletionTimestamp: isoOf(200) }, 'update'), marks: ['deletion-requested'] },
    ...names.map((name, at) => change(205 + at, 'configmaps', null, name, { manager: null })),
    space(215, null, 'delete'),
  ])
  const { page, evidence } = await undoOf('206')
  expect(page.changes, evidence).toBe(3)
  expect(
    names.filter((name) => evidence.includes(`shop/${name}`)),
    evidence,
  ).toEqual(names)
})

it('does not call a failed sync applied', async () => {
  const { pageOf } = await historyOf([
    config(1, 'a', 'create'),
    application(200, 200),
    config(201, 'a', 'update'),
    application(203, 200, { phase: 'Failed', finishedAt: isoOf(203), message: 'one or more objects failed to apply' }),
  ])
  const { outcome, title, sync } = await pageOf('201')
  expect(outcome.state, JSON.stringify({ title, sync, outcome })).toBe('failed')
})
