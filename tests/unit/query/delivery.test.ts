import { describe, expect, it } from 'vitest'
import { fingerprintOf } from '@/lib/kubernetes/redact/fingerprint'
import { belongsToApp } from '@/lib/kubernetes/restore/belongsToApp'
import { search } from '@/lib/query/changes/search'
import { gitops } from '@/lib/query/delivery/gitops'
import { release } from '@/lib/query/delivery/release'
import type { ChangeInput } from '@/lib/store'
import { testDatabase } from '../store/testDatabase'
import { change, isoOf, timeOf } from '../workloads/testObjects'

/** The inputs are what Argo CD, Argo Rollouts, Flux and Helm write. */

const commit = 'a1b2c3d4'.repeat(5)
const object = (kind: string, parts: object, metadata: object = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'x', namespace: 'shop', uid: kind, ...metadata },
  ...parts,
})
const menu = (revision: number, manager: string, metadata: object, parts: object = { data: { v: `${revision}` } }) =>
  change(revision, 'configmaps', object('ConfigMap', parts, metadata), 'x', { manager })

async function scopeOf(changes: readonly ChangeInput[]) {
  const { reader, append } = await testDatabase()
  await append(changes)
  return { reader, nowMs: timeOf(100), version: 'test' }
}
const gitopsAt = async (revision: number, changes: readonly ChangeInput[]) =>
  gitops(await scopeOf(changes), { cluster: 'prod', revision: String(revision) })

const tracked = { annotations: { 'argocd.argoproj.io/tracking-id': 'x:/ConfigMap:shop/x' } }
const fluxLabels = (group: string, namespace = 'shop') => ({
  labels: { [`${group}.toolkit.fluxcd.io/name`]: 'x', [`${group}.toolkit.fluxcd.io/namespace`]: namespace },
})

describe('a manual edit', () => {
  it.each<[string, boolean]>([
    ['argocd-server', true],
    ['argocd-controller', false],
    ['argocd-application-controller', false],
    ['rollouts-controller', false],
    ['notification-controller', false],
  ])('is detected for a write by %s: %s', async (manager, isManual) => {
    const { manual } = await gitopsAt(2, [menu(1, 'argocd-controller', tracked), menu(2, manager, tracked)])
    expect(manual !== null).toBe(isManual)
  })

  it.each([
    ['flux', { 'reconcile.fluxcd.io/requestedAt': 'now' }, {}],
    ['argocd-server', { 'argocd.argoproj.io/refresh': 'normal' }, {}],
    ['argocd-server', {}, { operation: { sync: {} } }],
  ])('is not detected if %s only requests a reconciliation: %j %j', async (manager, annotations, parts) => {
    const request = menu(2, manager, { annotations: { ...tracked.annotations, ...annotations } }, parts)
    expect((await gitopsAt(2, [menu(1, 'argocd-controller', tracked, {}), request])).manual).toBeNull()
  })
})

describe('the revision of a sync', () => {
  it('lists every source of an Argo CD Application, with the commit first', async () => {
    const sources = [
      { repoURL: 'https://charts.example.com', chart: 'redis' },
      { repoURL: 'https://github.com/acme/values' },
      { repoURL: 'https://github.com/acme/base' },
    ]
    const other = 'b'.repeat(40)
    const operationState = { startedAt: isoOf(1), syncResult: { revisions: ['15.7.1', commit, other] } }
    const application = object('Application', { spec: { sources }, status: { operationState } })
    const changes = [change(1, 'applications.argoproj.io', application, 'x'), menu(2, 'argocd-controller', tracked)]
    expect((await gitopsAt(2, changes)).sync).toEqual({
      commit,
      url: `https://github.com/acme/values/commit/${commit}`,
      others: [
        { commit: other, url: `https://github.com/acme/base/commit/${other}` },
        { commit: '15.7.1', url: null, kind: 'chart' },
      ],
    })
  })

  it('finds the sync of a commit, and not the next sync of the same Application', async () => {
    const commits = [commit, 'b'.repeat(40)]
    const changes = commits.flatMap((revision, at) => {
      const operationState = { startedAt: isoOf(50 * at + 1), syncResult: { revision } }
      const application = object('Application', { operation: { sync: { revision } }, status: { operationState } })
      return [
        change(50 * at + 1, 'applications.argoproj.io', application, 'x'),
        menu(50 * at + 2, 'argocd-controller', tracked),
      ]
    })
    const scope = await scopeOf(changes)
    const found = async (q: string) => (await search(scope, { cluster: 'prod', q, limit: 5 })).operations
    expect(await found('A1B2C3D')).toMatchObject([{ id: 'e1-2', title: 'Argo CD sync of x', sync: { commit } }])
    expect(await found(commits[1])).toMatchObject([{ id: 'e1-52' }])
    expect(await found('ccccccc')).toEqual([])
  })

  const digest = `latest@sha256:${'0f'.repeat(32)}`
  const reconciling = { conditions: [{ type: 'Reconciling', status: 'True' }] }
  const kustomization = (revision: number, status: object) =>
    change(
      revision,
      'kustomizations.kustomize.toolkit.fluxcd.io',
      object('Kustomization', { spec: { sourceRef: { kind: 'OCIRepository', name: 'x' } }, status }),
      'x',
    )
  const applying = [
    // While Flux applies the new artifact, `lastAppliedOriginRevision` still names the previous artifact's commit.
    kustomization(1, {
      ...reconciling,
      lastAttemptedRevision: digest,
      lastAppliedRevision: 'old',
      lastAppliedOriginRevision: 'main@sha1:0000000',
    }),
    menu(2, 'kustomize-controller', fluxLabels('kustomize')),
  ]

  it('is an artifact for an OCIRepository, unless Flux reports its origin commit', async () => {
    expect((await gitopsAt(2, applying)).sync).toEqual({ commit: digest, url: null, kind: 'artifact' })
    const applied = { lastAttemptedRevision: digest, lastAppliedRevision: digest }
    const done = kustomization(3, { ...applied, lastAppliedOriginRevision: `main@sha1:${commit}` })
    expect((await gitopsAt(2, [...applying, done])).sync).toEqual({ commit, url: null })
  })

  it('is a chart version for a HelmRelease', async () => {
    const helmRelease = object('HelmRelease', { status: { ...reconciling, lastAttemptedRevision: '6.5.4' } })
    const changes = [
      change(1, 'helmreleases.helm.toolkit.fluxcd.io', helmRelease, 'x'),
      menu(2, 'helm-controller', fluxLabels('helm')),
    ]
    expect((await gitopsAt(2, changes)).sync).toEqual({ commit: '6.5.4', url: null, kind: 'chart' })
  })
})

describe('a release that Flux installs into another namespace', () => {
  function secret(revision: number, namespace: string, status: string): ChangeInput {
    const name = 'sh.helm.release.v1.till.v1'
    const manifest = object('Secret', { type: 'helm.sh/release.v1' }, { name, namespace, labels: { status } })
    const fingerprint = fingerprintOf(Buffer.alloc(32), Buffer.from(JSON.stringify(manifest)), manifest, true)
    const key = Buffer.from(`/registry/secrets/${namespace}/${name}`)
    const op = status === 'deployed' ? 'update' : 'create'
    return change(revision, 'secrets', null, name, { key, namespace, op, fingerprint, manager: 'helm-controller' })
  }
  const annotations = { 'meta.helm.sh/release-name': 'till', 'meta.helm.sh/release-namespace': 'shop' }

  it.each<[string, object, string[]]>([
    ['flux-system', {}, ['3', '4']],
    ['storage', { spec: { storageNamespace: 'storage' } }, ['3', '4']],
    ['flux-system', { status: { storageNamespace: 'storage' } }, []],
    ['unrelated', {}, []],
  ])('with its Secret in %s and the HelmRelease %j lists the revisions %j', async (namespace, parts, revisions) => {
    const hook = object('Job', {}, { annotations: { 'helm.sh/hook': 'pre-install' } })
    const scope = await scopeOf([
      change(
        1,
        'helmreleases.helm.toolkit.fluxcd.io',
        object('HelmRelease', { ...parts, spec: { targetNamespace: 'shop', ...parts.spec } }),
        'x',
        { namespace: 'flux-system', key: Buffer.from('/registry/helm.toolkit.fluxcd.io/helmreleases/flux-system/x') },
      ),
      secret(2, namespace, 'pending-install'),
      change(3, 'jobs', hook, 'x', { manager: 'helm-controller' }),
      menu(4, 'helm-controller', { ...fluxLabels('helm', 'flux-system'), annotations }),
      secret(5, namespace, 'deployed'),
    ])
    const { changes } = await release(scope, { cluster: 'prod', namespace, name: 'till' })
    expect(changes.map(({ revision }) => revision)).toEqual(revisions)
  })

  it('has the writes of a program that uses Helm as a library, and is found by its name', async () => {
    const scope = await scopeOf([
      { ...secret(1, 'shop', 'pending-install'), manager: 'installer' },
      menu(2, 'installer', { annotations }),
      { ...menu(3, 'autoscaler', { annotations }), op: 'update' },
      { ...secret(4, 'shop', 'deployed'), manager: 'installer' },
    ])
    const { changes } = await release(scope, { cluster: 'prod', namespace: 'shop', name: 'till' })
    expect(changes.map(({ revision }) => revision)).toEqual(['2'])
    const titlesOf = async (q: string) =>
      (await search(scope, { cluster: 'prod', q, limit: 5 })).operations.map(({ title }) => title)
    const title = 'Helm install of till in shop'
    for (const q of ['till', 'shop/till', 'till v1', title]) expect(await titlesOf(q)).toEqual([title])
    for (const q of ['till 2', 'bank/till', 'shop']) expect(await titlesOf(q)).toEqual([])
  })
})

it.each([
  { annotations: { 'argocd.argoproj.io/tracking-id': 'team_store:apps/Deployment:prod/web' } },
  { labels: { 'app.kubernetes.io/instance': 'team_store' } },
  { labels: { 'argocd.argoproj.io/instance': 'team_store' } },
])("assigns an object to an Application outside Argo CD's namespace: %j", (metadata) => {
  const belongs = ['store', 'team_store', 'team'].map((app) => belongsToApp({ metadata }, app))
  expect(belongs).toEqual([true, true, false])
})
