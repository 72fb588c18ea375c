import { describe, expect, it } from 'vitest'
import { coverageHeadline, epochLines, isHeadHash, verifyOutcome } from '@/app/_screens/record/prepareRecord'
import { startOfSpan, verifyReportText } from '@/app/_screens/record/verifyReport'
import type { VerifyResponse } from '@/lib/contract'

const head = 'ab'.repeat(32)
const intact: VerifyResponse = {
  ok: true,
  checkedChanges: 12_001,
  checkedValues: 11_630,
  firstBad: null,
  chain: { links: 12, head, holdsHead: null },
  coverage: [],
  gaps: 0,
  checkedAt: '2026-03-01T12:00:00.000Z',
  tookMs: 900,
}
const bad = { epoch: 1, revision: '40', toRevision: '40', key: '/a', reason: 'its value differs' }

describe('verification outcome', () => {
  it.each<[string, Partial<VerifyResponse>, boolean, string, string]>([
    ['intact', {}, false, 'ok', 'The history is intact: 12,001 changes and 11,630 values match the hash chain'],
    ['saved head found', { chain: { ...intact.chain, holdsHead: true } }, true, 'ok', 'is in the chain'],
    ['head missing', { ok: false, chain: { ...intact.chain, holdsHead: false } }, true, 'critical', 'was rebuilt'],
    ['modified row', { ok: false, firstBad: bad }, false, 'critical', 'Revision 40 of epoch 1, /a: its value differs'],
    [
      'modified range',
      { ok: false, firstBad: { ...bad, toRevision: '50', key: undefined } },
      false,
      'critical',
      'Between revisions 40 and 50 of epoch 1: its value differs',
    ],
  ])('describes the result: %s', (_, part, hasExpectedHead, tone, expected) => {
    const outcome = verifyOutcome({ ...intact, ...part }, hasExpectedHead)
    expect(outcome.tone).toBe(tone)
    expect(outcome.sentence).toContain(expected)
  })

  it('accepts only 64 hexadecimal digits as a head hash', () => {
    expect([head, head.slice(1), `${head.slice(1)}g`, ''].map(isHeadHash)).toEqual([true, false, false, false])
  })
})

describe('verification report', () => {
  const range = {
    from: '2026-02-23T00:00:00.000Z',
    to: '2026-03-01T12:00:00.000Z',
    missing: [],
    epochs: [{ epoch: 1, fromRevision: '12', toRevision: '90' }],
    thinned: [],
  }
  const lost = { from: '2026-02-24T10:00:00.000Z', to: '2026-02-24T10:05:00.000Z', reason: 'compacted' }

  it('states the range, the result and how to verify it again', () => {
    const text = verifyReportText({ ...intact, range }, 'prod', '')
    expect(text).toContain('Record of the etcd cluster prod')
    expect(text).toContain('Nothing is missing: every change of this time is recorded.')
    expect(text).toContain('epoch 1: revisions 12 to 90')
    expect(text).toContain(`etcdscope verify --head=${head}`)
  })

  it('lists each missing interval and does not claim completeness', () => {
    const text = verifyReportText({ ...intact, range: { ...range, missing: [lost] } }, 'prod', '')
    expect(text).toContain('One interval of this time is not recorded.')
    expect(text).toContain(`not recorded: ${lost.from} to ${lost.to}: compacted`)
    expect(text).not.toContain('Nothing is missing')
  })

  it.each([
    ['a Wednesday', 25, 23],
    ['a Monday', 23, 23],
    ['a Sunday', 22, 16],
  ])('starts the week on Monday when today is %s', (_, day, monday) => {
    expect(startOfSpan('monday', new Date(2026, 1, day, 15).getTime())).toEqual(new Date(2026, 1, monday))
  })
})

describe('coverage', () => {
  const gap = {
    epoch: 1,
    fromRevision: '5',
    toRevision: '9',
    reason: 'compacted',
    at: '2026-01-01T00:00:00.000Z',
    from: null,
    to: null,
  }

  it.each([
    [[], [], 'unknown'],
    [[{ epoch: 1, fromRevision: '2', toRevision: '4' }], [], 'ok'],
    [[{ epoch: 1, fromRevision: '2', toRevision: '4' }], [gap], 'warn'],
    [[{ epoch: 1, fromRevision: '10', toRevision: '12' }], [{ ...gap, fromRevision: '1' }], 'ok'],
    [[{ epoch: 1, fromRevision: '2', toRevision: '4' }], [{ ...gap, epoch: 2, fromRevision: '1' }], 'warn'],
  ])('rates %j with gaps %j as %s', (coverage, gaps, tone) => {
    const epochs = [1, 2].map((epoch) => ({ epoch, startedAt: gap.at, reason: null }))
    expect(coverageHeadline({ coverage, gaps, epochs }).tone).toBe(tone)
  })

  it('lists epochs newest first and compares their revisions numerically', () => {
    const coverage = [
      { epoch: 1, fromRevision: '2', toRevision: '9' },
      { epoch: 1, fromRevision: '15', toRevision: '100' },
      { epoch: 2, fromRevision: '90', toRevision: '95' },
    ]
    const startedAt = '2026-01-01T00:00:00.000Z'
    const reason = 'restored from a backup'
    const epochs = [
      { epoch: 1, startedAt, reason: null },
      { epoch: 2, startedAt, reason },
      { epoch: 3, startedAt, reason },
    ]
    expect(epochLines({ epochs, coverage })).toEqual([
      { epoch: 3, startedAt, reason, fromRevision: null, toRevision: null },
      { epoch: 2, startedAt, reason, fromRevision: '90', toRevision: '95' },
      { epoch: 1, startedAt, reason: null, fromRevision: '2', toRevision: '100' },
    ])
  })
})
