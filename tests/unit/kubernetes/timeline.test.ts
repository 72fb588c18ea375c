// @module-tag slow

import { describe, expect, it } from 'vitest'
import { createDescriber } from '@/lib/applications'
import type { Described } from '@/lib/kubernetes'
import { readRecordedHistory, readRecordedTimeline } from '../../support/history/recordedHistory'
import { report } from '../../support/longRun'

/** The recording comes with a log of each action and its manager. Each description must agree with that log. */

const events = readRecordedHistory()
const described = new Map<string, Described>()
const previous = new Map<string, Described>()
const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32, 1) })
for (const { op, key, value, version, leaseId, modRevision } of events) {
  const id = key.toString()
  const before = previous.get(id)
  const result = describer.describe({
    op,
    key,
    value,
    created: version === 1n,
    leaseId,
    previous: before?.value ?? null,
    previousFingerprint: before?.fingerprint ?? null,
  })
  described.set(String(modRevision), result)
  if (op === 'put') previous.set(id, result)
  else previous.delete(id)
}

const actions = readRecordedTimeline().flatMap((entry) => {
  const change = described.get(entry.resourceVersionAfter ?? '')
  return change === undefined ? [] : [{ entry, change }]
})

describe('descriptions of the recorded history', () => {
  it('name the manager for at least 97% of writes, and a wrong one only where two writes raced', () => {
    const writes = actions.filter(
      ({ entry, change }) => change.op === 'update' && !['delete', 'evict'].includes(entry.action),
    )
    const right = writes.filter(({ entry, change }) => change.manager === entry.fieldManager)
    const wrong = writes.filter(({ entry, change }) => change.manager !== null && change.manager !== entry.fieldManager)
    report(
      `manager: ${right.length} of ${writes.length} right, ${wrong.length} wrong, the rest not identified by managedFields`,
    )
    expect(right.length / writes.length).toBeGreaterThanOrEqual(0.97)
    // The one mismatch is an error in the log. It lists revision 8966 for Helm's patch of a PodDisruptionBudget, but
    // that revision is the status write after the patch.
    expect(wrong.map(({ entry }) => entry.resourceVersionAfter)).toEqual(['8966'])
  })

  it('name the creator', () => {
    const wrong = actions.filter(
      ({ entry, change }) => change.op === 'create' && change.manager !== null && change.manager !== entry.fieldManager,
    )
    expect(
      wrong.map(({ entry, change }) => `${entry.resourceVersionAfter} ${entry.fieldManager} ${change.manager}`),
    ).toEqual([])
  })

  it('show the old and new replica counts of every scale operation', () => {
    const scales = actions.filter(({ entry }) => entry.action === 'scale')
    expect(scales.length).toBeGreaterThan(20)
    for (const { change } of scales) {
      expect(change).toMatchObject({
        significance: 'spec',
        summary: expect.stringMatching(/^replicas (\d+|unset) → \d+/),
      })
    }
  })

  it('show every new image', () => {
    const images = actions.filter(({ entry }) => entry.action === 'set image')
    expect(images.length).toBeGreaterThan(0)
    for (const { change } of images) {
      expect(change).toMatchObject({ significance: 'spec', summary: expect.stringMatching(/image \S+: \S+ → \S+/) })
    }
  })

  it('never classify a configuration edit as status or heartbeat', () => {
    const hidden = actions.filter(
      ({ entry, change }) =>
        ['ConfigMap', 'Secret', 'Deployment', 'StatefulSet', 'DaemonSet', 'Service', 'Ingress'].includes(entry.kind) &&
        !['spec', 'metadata'].includes(change.significance),
    )
    expect(hidden.map(({ entry }) => entry)).toEqual([])
  })

  it('classify fewer than one in ten changes as spec', () => {
    const spec = [...described.values()].filter((change) => change.significance === 'spec')
    expect(spec.length / described.size).toBeLessThan(0.1)
  })

  it('have one-line summaries of at most 300 characters', () => {
    const bad = [...described.values()].filter(
      ({ summary }) => summary === null || summary.length > 300 || /[\r\n]/.test(summary),
    )
    expect(bad).toEqual([])
  })

  it('never infer a write time that is later than the next action in the log', () => {
    let bound = Number.POSITIVE_INFINITY
    const entries = actions.map(({ entry }) => [Number(entry.resourceVersionAfter), Date.parse(entry.t)] as const)
    const late: string[] = []
    for (const event of [...events].reverse()) {
      const revision = Number(event.modRevision)
      for (const [at, t] of entries) if (at === revision) bound = Math.min(bound, t)
      const writtenMs = described.get(String(revision))?.written?.ms ?? 0
      if (writtenMs > bound + 1_000) late.push(`${event.key} ${revision}`)
    }
    expect(late).toEqual([])
  })
})
