import { describe, expect, it } from 'vitest'
import { describeGrantScope } from '@/app/_client/describeGrantScope'
import { changedFields, summarizeEntry, verbOf } from '@/app/_screens/settings/log/prepareLog'
import { draftOfGrant, grantOfDraft } from '@/app/_screens/settings/people/grantDraft'
import { visibleSections } from '@/app/_ui/frame/navSections'
import { readSignInParams, signInHref } from '@/app/sign-in/signInParams'
import type { Grant, OperatorLogEntry } from '@/lib/contract'

describe('grant form', () => {
  it.each<[string, string[] | null, string]>([
    ['', null, 'all clusters'],
    ['prod, other', ['prod', 'other'], 'prod, other'],
    [' prod;other ', ['prod', 'other'], 'prod, other'],
  ])('parses and formats the cluster list %j', (clusters, names, label) => {
    const grant = grantOfDraft({ role: 'editor', clusters, namespaces: '' })
    expect(grant).toEqual({ role: 'editor', clusters: names, namespaces: null })
    expect(describeGrantScope(grant)).toBe(label)
    expect(grantOfDraft(draftOfGrant(grant))).toEqual(grant)
  })
})

describe('navigation', () => {
  it.each<[Partial<Grant>, string]>([
    [
      {},
      'overview incidents members metrics revisions workloads workloads/releases history compare keys alerts settings',
    ],
    [
      { clusters: ['prod'] },
      'overview incidents members metrics revisions workloads workloads/releases history compare keys alerts settings',
    ],
    [{ namespaces: ['shop'] }, 'overview incidents workloads workloads/releases history compare keys alerts'],
  ])('shows only the sections that the grant %j permits', (limits, ids) => {
    const grant: Grant = { role: 'viewer', clusters: null, namespaces: null, ...limits }
    expect(
      visibleSections(grant)
        .map(({ id }) => id)
        .join(' '),
    ).toBe(ids)
  })
})

describe('sign-in URL', () => {
  it('returns to the requested page and never to another site', () => {
    const url = new URL(signInHref('/c/prod/history?op=delete'), 'http://localhost')
    expect(readSignInParams(url.search, url.hash)).toMatchObject({ to: '/c/prod/history?op=delete', link: null })
    expect(readSignInParams('?to=//evil.example', '').to).toBe('/')
    expect(readSignInParams('?failed=<b>', '').failed).toBe(null)
  })
  it('reads the sign-in link from the fragment, which servers do not receive', () => {
    expect(readSignInParams('', '#link=secret&name=bob')).toMatchObject({ link: 'secret', name: 'bob' })
  })
})

describe('operator log entry', () => {
  const entry = (overrides: Partial<OperatorLogEntry>): OperatorLogEntry => ({
    seq: 1,
    at: '2026-01-01T00:00:00.000Z',
    by: 'ada',
    kind: 'user',
    name: 'bob',
    note: null,
    before: null,
    after: null,
    ...overrides,
  })
  it('lists the changed fields with their old and new values', () => {
    const changed = entry({
      before: { role: 'viewer', x: [1] },
      after: { role: 'admin', x: [1] },
      note: 'a new password',
    })
    expect(verbOf(changed)).toBe('changed')
    expect(verbOf({ ...changed, kind: 'channel', note: 'test failed' })).toBe('tested')
    expect(changedFields(changed)).toEqual([{ field: 'role', from: 'viewer', to: 'admin' }])
    expect(summarizeEntry(changed)).toBe('role viewer → admin; a new password')
  })
  it('shows a removed limit as not set', () => {
    const lifted = entry({ before: { clusters: ['prod'] }, after: { clusters: null } })
    expect(summarizeEntry(lifted)).toBe('clusters ["prod"] → not set')
  })
  it('labels creations and deletions', () => {
    expect([entry({ after: { name: 'bob' } }), entry({ before: { name: 'bob' } })].map(verbOf)).toEqual([
      'created',
      'deleted',
    ])
  })
})
