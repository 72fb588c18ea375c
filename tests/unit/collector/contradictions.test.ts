import { describe, expect, it } from 'vitest'
import { contradictionAtRevision, contradictionInSnapshot } from '@/lib/collector/recording/contradictions'
import type { KeyEvent } from '@/lib/etcd'
import type { LastChange } from '@/lib/store'

const text = (value: string) => new Uint8Array(Buffer.from(value))

/** A key in etcd that was created at revision 10 and got its third version at revision 30. */
function found(given: Partial<KeyEvent> = {}): KeyEvent {
  const key = text('/registry/pods/a')
  return {
    type: 'put',
    key,
    value: text('v3'),
    createRevision: 10n,
    modRevision: 30n,
    version: 3n,
    leaseId: 0n,
    ...given,
  }
}

/** The recorded change for the same key. */
function recorded(given: Partial<LastChange> = {}): LastChange {
  return {
    key: text('/registry/pods/a'),
    revision: 30n,
    createRevision: 10n,
    version: 3n,
    isDelete: false,
    valueBytes: 2,
    value: text('v3'),
    fingerprint: null,
    ...given,
  }
}

const recordedText = '/registry/pods/a was recorded with version 3 at revision 30'
const deleted = { isDelete: true, version: 0n, createRevision: 0n, value: null, valueBytes: 0 }

describe('contradictionAtRevision', () => {
  it.each<[string, LastChange, KeyEvent | undefined, string | null]>([
    ['the same', recorded(), found(), null],
    ['another version', recorded(), found({ version: 1n }), `${recordedText}, but etcd has version 1`],
    ['missing', recorded(), undefined, `${recordedText}, but etcd does not have it`],
    ['older', recorded(), found({ modRevision: 28n }), `${recordedText}, but etcd has another write from revision 28`],
    [
      'another create revision',
      recorded(),
      found({ createRevision: 9n }),
      `${recordedText}, but etcd has another write from revision 30`,
    ],
    ['another value', recorded(), found({ value: text('w3') }), `${recordedText}, but etcd has a different value`],
    ['redacted, same length', recorded({ value: null, fingerprint: text('f') }), found({ value: text('w3') }), null],
    ['partly redacted, same length', recorded({ value: text('…'), fingerprint: text('f') }), found(), null],
    [
      'redacted, of another length',
      recorded({ value: null, fingerprint: text('f') }),
      found({ value: text('longer') }),
      `${recordedText}, but etcd has a different value`,
    ],
    ['deleted and gone', recorded(deleted), undefined, null],
    [
      'deleted but present',
      recorded(deleted),
      found(),
      '/registry/pods/a was recorded as deleted at revision 30, but etcd still has it',
    ],
  ])('%s', (_, change, now, expected) => {
    expect(contradictionAtRevision(change, now)).toBe(expected)
  })

  it('formats a binary key as one line', () => {
    const key = new Uint8Array([0x61, 0x0a, 0x1b, 0x62])
    expect(contradictionAtRevision(recorded({ key }), undefined)).toContain('a··b was recorded')
  })
})

describe('contradictionInSnapshot, with history recorded up to revision 50', () => {
  const known = { key: text('/registry/pods/a'), modRevision: 30n, createRevision: 10n, version: 3n }
  const certain = (revision: string) => ({ reason: expect.stringContaining(revision), ifRecordedAt: null })
  const unlessLost = (revision: bigint) => ({ reason: expect.any(String), ifRecordedAt: revision })

  it.each<[string, Partial<KeyEvent>, typeof known | undefined, unknown]>([
    ['unchanged', {}, known, null],
    ['written since', { modRevision: 70n, version: 5n }, known, null],
    ['deleted and created since', { modRevision: 70n, createRevision: 60n, version: 1n }, known, null],
    ['created since', { modRevision: 60n, createRevision: 60n, version: 1n }, undefined, null],
    ['older than recorded', { modRevision: 20n, version: 2n }, known, certain('revision 20')],
    ['same revision, different version', { version: 2n }, known, certain('version 2')],
    ['written since, but same version', { modRevision: 70n, version: 3n }, known, certain('revision 70')],
    [
      'created before its recorded creation',
      { modRevision: 70n, createRevision: 8n, version: 9n },
      known,
      certain('30'),
    ],
    ['created again while it existed', { modRevision: 70n, createRevision: 25n, version: 9n }, known, certain('30')],
    ['unrecorded write at 40', { modRevision: 40n, version: 4n }, known, unlessLost(40n)],
    ['unrecorded re-creation at 45', { modRevision: 70n, createRevision: 45n, version: 4n }, known, unlessLost(45n)],
    [
      'unrecorded key created at 45',
      { modRevision: 70n, createRevision: 45n, version: 4n },
      undefined,
      unlessLost(45n),
    ],
  ])('%s', (_, now, asKnown, expected) => {
    expect(contradictionInSnapshot(found(now), asKnown, 50n)).toEqual(expected)
  })
})
