import { expect, it } from 'vitest'
import { markRelisted } from '@/lib/audit/markRelisted'
import { change } from '../store/testDatabase'

const gap = { epoch: 1, fromRevision: 10n, toRevision: 20n, reason: '', atMs: 0, beforeMs: null, afterMs: null }

it.each([
  ['/registry/pods/shop/a', 20n, 'resync'],
  ['/registry/pods/shop/a', 21n, 'watch'],
  ['/registry/pods/shop/a', 9n, 'watch'],
  ['/registry/secrets/shop/a', 15n, 'watch'],
])('given a gap for Pods from revision 10 to 20, marks %s at %d with the origin %s', (key, revision, origin) => {
  const row = { ...change({ revision, key: Buffer.from(key) }), epoch: 1 }
  expect(markRelisted([{ ...gap, keyPrefixes: ['/registry/pods/'] }], row).origin).toBe(origin)
})
