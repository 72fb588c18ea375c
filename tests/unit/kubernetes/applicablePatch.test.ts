import { expect, it } from 'vitest'
import { applicablePatch } from '@/lib/kubernetes/restore/applicablePatch'
import { applyJsonPatch } from '../../support/kubernetes/applyJsonPatch'

/** tests/systems/undoOfUpdate.test.ts applies such patches to a real API server. */

it('tests a Pod template as Kubernetes 1.33 and 1.34 serve it, whichever was recorded', () => {
  const versions = (spec: object) =>
    [{ creationTimestamp: null }, {}].map((metadata) => ({
      apiVersion: 'apps/v1',
      spec: { ...spec, template: { metadata: { ...metadata, labels: { app: 'web' } } } },
    }))
  for (const recorded of versions({})) {
    const patch = applicablePatch([{ op: 'test', path: '/spec', value: recorded.spec }], recorded)
    for (const served of versions({})) expect(applyJsonPatch(served, patch)).not.toBeNull()
    for (const served of versions({ paused: true })) expect(applyJsonPatch(served, patch)).toBeNull()
  }
})

it.each([
  ['a S b', 'S'],
  ['S', 'a b S c'],
  ['a S b T', 'c S T d'],
  ['S a T', 'a T'],
])('turns the list %s into %s without naming its redacted elements, and only at its generation', (...lists) => {
  const placeholder = (word: string) => `redacted, ${word.charCodeAt(0)} B, fingerprint 0123456789abcdef`
  const [from, to] = lists.map((list) => list.split(' '))
  const masked = (words: string[]) => words.map((word) => (/[A-Z]/.test(word) ? placeholder(word) : word))
  const object = (args: string[], generation = 7) => ({ apiVersion: 'v1', metadata: { generation }, spec: { args } })
  const patch = applicablePatch(
    [
      { op: 'test', path: '/spec/args', value: masked(from) },
      { op: 'replace', path: '/spec/args', value: masked(to) },
    ],
    object(masked(from)),
  )
  expect(JSON.stringify(patch)).not.toContain('redacted')
  expect([applyJsonPatch(object(from), patch), applyJsonPatch(object(from, 8), patch)]).toEqual([object(to), null])
})
