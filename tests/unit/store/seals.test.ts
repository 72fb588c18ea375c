// @module-tag slow

import { describe, expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { readObjectChange } from '@/lib/explain/lastBreak'
import { canRollBack } from '@/lib/history/restore/canRollBack'
import { epochHistory } from '@/lib/query/restore/epochHistory'
import { createMasker } from '@/lib/redaction/masker'
import { renewSeals } from '@/lib/runtime/renewSeals'
import { createSeals } from '@/lib/store/value/seal'
import { farFutureMs } from '@/tests/support/history/prunedHistory'
import { credentialForms, marker } from '../../support/generators/credentialForms'
import { bytesOf, seededRandom } from '../../support/generators/seededRandom'
import { deployment, earlierRelease, deploymentKey as key, keyOf, sealedHistory, variable } from './sealedHistory'

const [password, token] = [variable('DB_PASSWORD'), variable('API_TOKEN')]
const passwordRule = { redact: { paths: [{ resource: 'deployments', path: password }] } }

async function storedValues({ reader, cluster }) {
  const rows = await reader.changes(cluster, {}, { order: 'asc', limit: 99, after: null })
  return (await Promise.all(rows.map((row) => reader.valueWritten(cluster, row))))
    .map((one) => Buffer.from(one ?? ''))
    .join()
}

it('opens a seal only with its key, in its cluster and for its stored value', () => {
  const random = seededRandom(150)
  for (let round = 0; round < 200; round++) {
    const stored = bytesOf(random, Math.floor(random() ** 4 * 20_000))
    const cut = Math.floor(random() * stored.length)
    const original = Buffer.concat([stored.subarray(0, cut), bytesOf(random, round), stored.subarray(cut + 40)])
    const seal = createSeals([keyOf(1)], 1).seal(stored, original)
    const altered = Buffer.from(seal)
    altered[Math.floor(random() * seal.length)] ^= 1
    expect(Buffer.from(createSeals([keyOf(2), keyOf(1)], 1).open(stored, seal)).equals(original)).toBe(true)
    expect([
      createSeals([keyOf(2)], 1).open(stored, seal),
      createSeals([keyOf(1)], 2).open(stored, seal),
      createSeals([keyOf(1)], 1).open(Buffer.concat([stored, Buffer.of(0)]), seal),
      createSeals([keyOf(1)], 1).open(stored, altered),
    ]).toEqual([null, null, null, null])
  }
})

describe('a sealed field', () => {
  it('is shown to an admin alone, and only after the operator log has the request', async () => {
    const history = await sealedHistory()
    const at = await history.put(key, deployment())
    const { sealedFields, ...value } = await history.request('value', { key })
    expect(sealedFields).toEqual([password, token, 'spec.template.spec.containers[name=web].args[0]'])
    expect(`${JSON.stringify(value)} ${await storedValues(history)}`).not.toMatch(/hunter2|opensesame|abracadabra/)
    await expect(history.request('value', { key, unseal: password }, { isAdmin: false })).rejects.toThrow(
      'Only an admin',
    )
    await expect(history.unseal(key, 'spec.replicas')).rejects.toThrow('no such sealed field')
    expect(await history.reader.operatorLog({ limit: 9, beforeSeq: null })).toEqual([])

    const response = await history.request('value', { key, unseal: password })
    expect([response.unsealed, JSON.stringify(response).includes('opensesame')]).toEqual(['hunter2', false])
    expect(await history.reader.operatorLog({ limit: 9, beforeSeq: null })).toMatchObject([
      { by: 'ada', kind: 'unsealing', name: 'prod', note: `Shown: ${password} of ${key} at revision ${at}.` },
    ])
  })

  it('cannot be opened through a copy of its placeholder or its seal', async () => {
    const history = await sealedHistory()
    await history.put('/app/a', { password: 'hunter2' })
    const { text } = await history.request('value', { key: '/app/a' })
    await history.put('/app/b', text.replace('}', ',"token":"mine"}'))
    await expect(history.unseal('/app/b', 'password')).rejects.toThrow('cannot be shown')
    history.tables.run('UPDATE change SET seal = (SELECT seal FROM change WHERE revision = 2) WHERE revision = 3')
    await expect(history.unseal('/app/b', 'password')).rejects.toThrow('another secret key')
  })

  it('does not keep what a rule or a private key pattern removed in the same value', async () => {
    const history = await sealedHistory(passwordRule)
    await history.put(key, deployment())
    await history.restart({})
    await expect(history.unseal(key, password)).rejects.toThrow('cannot be shown')
    expect(await history.unseal(key, token)).toBe('opensesame')
  })

  it('is blocked by a new rule, and is gone after a purge, which keeps the others', async () => {
    const history = await sealedHistory()
    await history.put(key, deployment())
    await history.put('/app/password', 'swordfish')
    const { chain } = await history.reader.verify(history.cluster)
    await history.restart(passwordRule)
    await expect(history.unseal(key, password)).rejects.toThrow('cannot be shown')
    expect((await history.purge(false)).resources).toMatchObject([{ resource: 'deployments', changes: 1 }])
    await history.restart({})
    expect(await history.unseal(key, password)).toBe('hunter2')

    await history.restart(passwordRule)
    await history.purge()
    expect((await history.purge(false)).resources).toEqual([])
    await history.restart({})
    await expect(history.unseal(key, password)).rejects.toThrow('cannot be shown')
    expect([await history.unseal(key, token), await history.unseal('/app/password', '.')]).toEqual([
      'opensesame',
      'swordfish',
    ])
    expect(await history.reader.verify(history.cluster, undefined, chain.head)).toMatchObject({
      firstBad: null,
      chain: { holdsKnownHead: true },
    })
  })

  it('loses its seal if its whole value is purged, or if a rule names it and its key is lost', async () => {
    const history = await sealedHistory()
    await history.put(key, deployment())
    await history.put('/app/password', 'swordfish')
    await history.put('/other/password', 'swordfish')
    await history.restart({ secretKeys: [keyOf(3)], redact: { ...passwordRule.redact, keyPrefixes: ['/app/'] } })
    await history.purge()
    expect(history.tables.column('SELECT revision FROM change WHERE seal IS NOT NULL').map(Number)).toEqual([4])
  })

  it('rotates with the secret key, and survives a start without it', async () => {
    const history = await sealedHistory()
    const first = await history.put(key, deployment())
    const messages: string[] = []
    const startWith = async (...secretKeys: Buffer[]) => {
      await renewSeals(history.reader, history, secretKeys, { clock: systemClock, log: (text) => messages.push(text) })
      await history.restart({ secretKeys })
    }
    await startWith(keyOf(3))
    await history.put(key, deployment({ password: 'hunter3' }))
    expect(messages).toEqual([expect.stringContaining('sealed with another secret key')])
    await expect(history.unseal(key, password, first)).rejects.toThrow('another secret key')

    await startWith(keyOf(4), keyOf(3), keyOf(2))
    await startWith(keyOf(4))
    expect([await history.unseal(key, password, first), await history.unseal(key, password)]).toEqual([
      'hunter2',
      'hunter3',
    ])
    await history.restart({ secretKeys: [keyOf(3), keyOf(2)] })
    for (const at of [first, 'now'])
      await expect(history.unseal(key, password, at)).rejects.toThrow('another secret key')
  })
})

describe('a credential that an earlier release stored', () => {
  it('is in no summary, in any form, when it is added, changed or removed', async () => {
    const history = await sealedHistory(earlierRelease)
    // Round 0 has empty values.
    const put = (at: string, value) => history.put(at, JSON.parse(JSON.stringify(value).replace(/Zq7k0\w*/g, '')))
    for (const round of [0, 1, 2, 0]) {
      const { container, data, plain } = credentialForms(round)
      const metadata = (name: string) => ({ name, namespace: 'shop' })
      const pair = { '/app/pair': { name: 'DB_PASSWORD', value: `${marker}${round}` } }
      for (const [at, value] of Object.entries({ ...plain, ...pair })) await put(at, value)
      for (const [at, { name, value }] of container.env.entries()) {
        await put(`/app/json/${at}`, { [name]: value })
        await put(`/app/own/${name}`, value)
        const spec = { template: { spec: { containers: [{ name: 'web', env: [{ name, value }] }] } } }
        await put(`${key}${at}`, { ...deployment(), metadata: metadata(`web${at}`), spec })
      }
      for (const [at, entry] of Object.entries(data).entries()) {
        const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: metadata(`c${at}`) }
        await put(`/registry/configmaps/shop/c${at}`, { ...object, data: Object.fromEntries([entry]) })
      }
    }
    for (const mode of ['fast', 'slow']) await history.put('/app/mode', mode)
    history.tables.run("DELETE FROM upkeep WHERE name LIKE 'credentials of cluster %'")
    await history.restart({})
    const leaks = (rows) => rows.map(({ summary }) => summary).filter((text) => text?.includes(marker))
    const stored = () => history.reader.changes(history.cluster, {}, { order: 'asc', limit: 9999, after: null })
    expect(leaks(await stored())).not.toEqual([])
    for (const prefix of ['/app/', '/registry/'])
      expect(leaks((await history.request('changes', { prefix, limit: '1000' })).items)).toEqual([])
    await history.purge()
    expect(leaks(await stored())).toEqual([])
    expect((await history.newest('/app/mode')).summary).toBe('fast → slow')
  })

  it.each([
    ['its change', { changeId: 'e1-2' }],
    ['its key', { key: '/app/pair' }],
    ['nothing', {}],
  ])('hides the text of an alert that is known by %s, unless the value is harmless', async (_, known) => {
    for (const name of ['DB_PASSWORD', 'MODE']) {
      const { put, reader, cluster } = await sealedHistory(earlierRelease)
      for (const value of ['abc123', 'def456']) await put('/app/pair', { name, value })
      const { hidesEarlierText } = createMasker(reader, cluster, { kubernetesPrefixes: [] }, keyOf(1))
      const text = { text: 'value abc123 → def456', atMs: farFutureMs, subject: { quotes: 'change', ...known } }
      expect(await hidesEarlierText(text), name).toBe(name === 'DB_PASSWORD')
    }
  })

  it('is hidden and can be opened, before and after a purge has sealed it', async () => {
    const history = await sealedHistory(earlierRelease)
    await history.put(key, deployment())
    await history.restart({})
    const shown = await history.request('value', { key })
    expect([JSON.stringify(shown).includes('hunter2'), await history.unseal(key, password)]).toEqual([false, 'hunter2'])

    await history.restart({ secretKeys: [] })
    await expect(history.purge()).rejects.toThrow('needs the secret key')
    expect(await storedValues(history)).toContain('hunter2')
    await history.restart({})
    await history.purge()
    expect(await storedValues(history)).not.toContain('hunter2')
    expect([await history.request('value', { key }), await history.unseal(key, password)]).toEqual([shown, 'hunter2'])
  })
})

describe.each([
  ['an upgrade', earlierRelease, {}, ''],
  ['a new fingerprint key', {}, { fingerprintKey: keyOf(5) }, '; redacted parts cannot be compared'],
])('%s', (_, before, after, note) => {
  it('invents no change and no rollout, and later rotations are seen', async () => {
    const history = await sealedHistory(before)
    const from = await history.put(key, deployment())
    await history.restart(after)
    const labels = { tier: 'gold' }
    await history.put(key, deployment({ labels }))
    const label = { significance: 'metadata', summary: `label tier=gold added${note}` }
    expect(await history.newest(key)).toMatchObject(label)
    await history.put(key, deployment({ labels, replicas: 2, generation: 2 }))
    const diff = await history.request('diff', { key, from })
    expect(diff.changes.filter(({ path }) => path.includes('template'))).toEqual([])
    expect([/^[+-].*fingerprint/m.test(diff.unified), diff.incomparable]).toEqual([false, note ? true : undefined])
    expect((await history.request('compare', { from })).items).toMatchObject([
      { summary: `replicas 1 → 2, label tier=gold added${note}` },
    ])

    await history.put(key, deployment({ labels, replicas: 2, generation: 3, password: 'hunter3' }))
    expect((await history.newest(key)).summary).toBe('env DB_PASSWORD of web changed')
    expect(await history.rolloutCauses()).toEqual(['create', 'template'])
  })
})

it('sees a rotation that is the first edit after an upgrade, and a rollback to a template from before it', async () => {
  const history = await sealedHistory(earlierRelease)
  await history.put(key, deployment())
  await history.restart({})
  await history.put(key, deployment({ password: 'hunter3', generation: 2 }))
  await history.put(key, deployment({ generation: 3 }))
  expect(await history.rolloutCauses()).toEqual(['create', 'template', 'rollback'])
})

it('refuses a purge with a secret key that the collector does not use', async () => {
  const history = await sealedHistory(earlierRelease)
  await history.put(key, deployment())
  await history.restart({})
  await expect(history.purge(true, { secretKeys: [keyOf(7)] })).rejects.toThrow('needs the secret key')
  await history.purge(true, { secretKeys: [keyOf(7), keyOf(2)] })
  expect(await history.unseal(key, password)).toBe('hunter2')
})

describe('a rollback without its seals', () => {
  const withVariables = (generation: number, image: string, env: object[]) => {
    const object = deployment({ generation, image })
    object.spec.template.spec.containers[0].env = env
    return object
  }
  const old = withVariables(1, 'web:1', [{ name: 'DB_PASS', value: 'hunter2' }])

  it.each([
    ['never removes what has replaced a credential', [{ name: 'DB_PASSWORD', value: 'hunter2' }], 0],
    ['never removes a reference that has replaced it', [{ name: 'DB_URL', value: 'db' }], 0],
    ['restores the other fields if the credential was only removed', [], 1],
    ['restores the other fields if it was rotated', [{ name: 'DB_PASS', value: 'hunter3' }], 1],
  ])('%s', async (_, env, count) => {
    const history = await sealedHistory()
    const at = await history.put(key, old)
    await history.put(key, withVariables(2, 'web:2', env))
    const { commands, sealed } = await history.request('rollback', { key, at }, { isAdmin: false })
    expect([commands.length, sealed, /DB_|redacted/.test(commands.join())]).toEqual([count, true, false])
  })

  it('is offered for a change of another field', async () => {
    const history = await sealedHistory()
    await history.put(key, deployment())
    const revision = BigInt(await history.put(key, deployment({ image: 'web:2', generation: 2 })))
    const { reader } = history
    const objects = epochHistory({ reader, nowMs: Date.now() }, await reader.cluster('prod'), Buffer.from(key))
    const [row] = await objects.changes({ key: Buffer.from(key), toRevision: revision }, 1)
    expect(await canRollBack(objects, await readObjectChange(objects, row))).toBe(true)
  })
})

describe('across fingerprint keys', () => {
  const secretKey = '/registry/secrets/shop/db'
  const secret = (password: string, labels = {}) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'db', namespace: 'shop', labels },
    data: { password: btoa(password) },
  })
  const file = (password: string, port = 80) => `port=${port}\nurl=redis://shop:${password}@db\n`

  it.each([
    [secretKey, secret('a'), secret('a', { tier: 'gold' }), 'metadata', 'labels or other metadata changed', []],
    [secretKey, secret('a'), secret('b'), 'spec', 'possibly changed', []],
    [secretKey, secret('a'), secret('bb'), 'spec', 'Secret key "password" changed', ['data.password']],
    ['/app/file', file('a'), file('a', 81), 'spec', 'port 80 → 81', []],
    ['/app/file', file('a'), file('b'), 'spec', 'possibly changed', []],
    ['/app/a', { password: 'a' }, { password: 'bb' }, 'spec', 'password changed', ['password']],
  ])('a write of %s says what is known, case %#', async (at, old, now, significance, known, paths) => {
    const history = await sealedHistory()
    const from = await history.put(at, old)
    await history.restart({ fingerprintKey: keyOf(5) })
    await history.put(at, now)
    const { summary, ...change } = await history.newest(at)
    expect([change.significance, summary.replace(/^value redacted, \d+ B, /, '')]).toEqual([
      significance,
      `${known}; redacted parts cannot be compared`,
    ])
    const diff = await history.request('diff', { key: at, from })
    expect([diff.incomparable, diff.changes.map(({ path }) => path).filter(Boolean)]).toEqual([true, paths])
  })

  it("the undo of a StatefulSet's label asks for no deletion of Pods, but that of its image does", async () => {
    const at = '/registry/statefulsets/shop/web'
    const warningsAfter = async (edit: object) => {
      const history = await sealedHistory()
      await history.put(at, { ...deployment(), kind: 'StatefulSet' })
      await history.restart({ fingerprintKey: keyOf(5), secretKeys: [keyOf(6)] })
      const undo = await history.put(at, { ...deployment(edit), kind: 'StatefulSet' })
      const { commands, advice } = await history.request('rollback', { key: at, undo, unseal: 'true' })
      return [commands.length, advice.some(({ kind }) => kind === 'restart')]
    }
    expect(await warningsAfter({ labels: { x: 'y' } })).toEqual([1, false])
    expect(await warningsAfter({ image: 'web:2' })).toEqual([1, true])
  })

  it('a history without a note of its key has lost that key, unless there is one', async () => {
    for (const isLost of [true, false]) {
      const history = await sealedHistory()
      await history.put(secretKey, secret('a'))
      history.tables.run("DELETE FROM upkeep WHERE name LIKE '%fingerprint key'")
      if (isLost) await history.writer.noteLostFingerprintKey()
      await history.restart({ fingerprintKey: keyOf(isLost ? 5 : 1) })
      await history.put(secretKey, secret('b'))
      expect((await history.newest(secretKey)).summary).toMatch(isLost ? 'possibly changed' : '"password" changed')
    }
  })
})

it('a new rule for a field that has a sealed part invents no change', async () => {
  const history = await sealedHistory()
  await history.put(key, deployment())
  await history.restart({
    redact: { paths: [{ resource: 'deployments', path: 'spec.template.spec.containers[*].args' }] },
  })
  await history.put(key, deployment({ labels: { tier: 'gold' } }))
  expect((await history.newest(key)).summary).toBe('label tier=gold added; redacted parts cannot be compared')
})
