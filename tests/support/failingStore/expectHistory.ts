import { expect } from 'vitest'
import { allChanges, recordedCluster, recordedState } from '../history/readHistory'
import { asEtcdctl, keysAt } from './scriptedCluster'
import type { ScriptedRecorder } from './scriptedRecorder'
import type { Stage } from './stages'

const maxComparedValues = 100
const base64 = (bytes: Uint8Array | string) => Buffer.from(bytes).toString('base64')

/** The history has exactly the expected gaps and every scripted event outside them, ends in the right state, and verifies. */
export async function expectHistory(
  { reader, events, cluster: { name } }: ScriptedRecorder,
  { head, gaps, alters = [] }: Pick<Stage, 'head' | 'gaps' | 'alters'>,
): Promise<void> {
  const cluster = await recordedCluster(reader, name)
  expect((await reader.verify(cluster)).firstBad?.reason).toBeUndefined()
  expect(cluster.epochs.map(({ storedRevision }) => storedRevision)).toEqual([head])
  expect(cluster.gaps.map(({ fromRevision, toRevision }) => [fromRevision, toRevision])).toEqual(gaps)
  const altered = alters.map(base64)
  const isCompared = ({ key, revision }) =>
    revision <= head && !altered.includes(key) && !gaps.some(([from, to]) => from <= revision && revision <= to)
  const expected = asEtcdctl(events).filter(isCompared)
  const recorded = (await allChanges(reader, cluster, 1))
    .map(({ revision, ordinal, op, key, createRevision, version, leaseId }) => ({
      ...{ revision, ordinal, createRevision, version, leaseId },
      ...{ key: base64(key), type: op === 'delete' ? 'delete' : 'put' },
    }))
    .filter(isCompared)
  expect(recorded).toEqual(expected.map(({ value, ...event }) => event))
  // Each value costs a query. Verification has compared the others with the hash of what the writer received.
  for (const { key, revision, value } of expected.filter(({ type }) => type === 'put').slice(-maxComparedValues))
    expect(base64((await reader.valueAt(cluster, 1, Buffer.from(key, 'base64'), revision)).value)).toBe(value)
  const state = keysAt(events, head).map(({ key, value, modRevision }) => [base64(key), [base64(value), modRevision]])
  const unaltered = ([key]) => !altered.includes(key)
  expect([...(await recordedState(reader, cluster, 1, head))].filter(unaltered)).toEqual(state.filter(unaltered))
}
