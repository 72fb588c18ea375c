import { expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { createMasker } from '@/lib/redaction/masker'
import { openPurger } from '@/lib/store'
import { countedChanges, fingerprintKey, modeRule } from '../../alerts/countedChanges'

const { signal } = new AbortController()
const password = JSON.stringify({ DB_PASSWORD: 'Zk8vQ2xw91Lm' })

async function recorded() {
  const fixture = await countedChanges({}, { hasChannel: false })
  const { history, clustersWith, put } = fixture
  const { writer, reader, cluster, databaseUrl } = history
  return {
    ...fixture,
    noteDefaults: (areAllOn: boolean) => writer.noteDefaults(cluster, { defaults: areAllOn, credentials: true }),
    async append(...changes) {
      history.nowMs += 1_000
      await history.append(
        changes.map((change) => ({ ...change, atMs: history.nowMs, version: 0n, createRevision: 0n })),
      )
    },
    /** As it is stored if the default for credentials is off, or by an earlier release. */
    inClear: (key: string) => ({ ...put(key, '{}'), value: Buffer.from(password), valueBytes: password.length }),
    purgedChanges: async (redact = {}, apply = false) =>
      (await fixture.purge(redact, { apply })).resources.reduce((sum, { changes }) => sum + changes, 0),
    /** The last parts of the keys whose changes a purge reads. */
    async examined(redact = {}) {
      const { mayMatch } = createMasker(reader, cluster, clustersWith(redact)[0], fingerprintKey)
      const purger = await openPurger({ databaseUrl, clock: systemClock })
      const names: string[] = []
      const replace = async ({ key }) => void names.push(Buffer.from(key).toString().split('/').at(-1)) ?? null
      await purger.purge(cluster, { replace, mayMatch, apply: false, by: 'test', signal }).finally(purger.close)
      return names
    },
  }
}

it('reads only the keys that a rule can match, also by the kind in their values', async () => {
  const { noteDefaults, append, setMode, write, put, examined, purgedChanges, history } = await recorded()
  await noteDefaults(true)
  const widget = { apiVersion: 'acme.example/v1', kind: 'Widget', spec: { mode: 'a' } }
  await append(setMode('bank', 'a'), write('acme.example/gadgetry', 'odd', widget), setMode('web', 'a'))
  await append(put('/app/plain', JSON.stringify(widget)), setMode('bank', 'b'))
  expect(await examined()).toEqual([])
  expect(await examined(modeRule('bank'))).toEqual(['bank', 'bank'])
  expect(await examined({ resources: ['Widget'] })).toEqual(['odd', 'plain'])
  expect(await purgedChanges(modeRule('bank'), true)).toBe(2)
  expect((await history.reader.verify(history.cluster)).firstBad).toBeNull()
})

it('reads what was recorded without all defaults, until a purge has applied them', async () => {
  const { noteDefaults, append, inClear, put, examined, purgedChanges } = await recorded()
  await append(inClear('/app/earlier'))
  await noteDefaults(true)
  await append(put('/app/checked', 'a'))
  expect(await examined()).toEqual(['earlier'])
  await noteDefaults(false)
  await append(inClear('/app/unchecked'))
  await noteDefaults(true)
  await append(put('/app/later', 'a'))
  expect(await examined()).toEqual(['earlier', 'checked', 'unchecked'])
  expect(await purgedChanges({ defaults: { credentials: false } }, true)).toBe(0)
  expect([await purgedChanges(), await purgedChanges({}, true)]).toEqual([2, 2])
  expect(await examined()).toEqual([])
})

it('does not trust the defaults of another build', async () => {
  const { noteDefaults, append, inClear, execute, purgedChanges } = await recorded()
  await noteDefaults(true)
  execute("UPDATE upkeep SET name = name || '-older' WHERE name LIKE 'defaults%'")
  await append(inClear('/app/missed'))
  expect(await purgedChanges()).toBe(1)
  await noteDefaults(true)
  expect(await purgedChanges()).toBe(1)
})
