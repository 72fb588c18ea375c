// @module-tag slow

import { expect, it } from 'vitest'
import { entriesOf } from '@/lib/format/changeEntries'
import { forMessage } from '@/lib/kubernetes/redact/forMessage'
import { brokenRecording } from '../../support/history/operatorRecording'
import { replayedCluster } from '../../support/history/replayedCluster'
import { scriptedWrites } from '../../support/history/scriptedWrites'

const isoOf = (time: string) => `2027-01-02T${time}Z`

async function recorded(keys: RegExp, until = '11:26:00') {
  const cluster = await replayedCluster({ ...brokenRecording(keys), rules: [] })
  await cluster.runUntil(Date.parse(isoOf(until)), 300_000)
  return {
    ...cluster,
    problemsAt: async (time: string) => (await cluster.request('problems', { at: isoOf(time) })).items,
  }
}

it('keeps the start and the cause of a failing CronJob, during its runs and between them', async () => {
  const { problemsAt } = await recorded(/nosecret|vanish|\/backup\/(s3|default)$/)
  for (const time of ['11:17:01', '11:17:15', '11:17:31', '11:17:50']) {
    const found = (await problemsAt(time)).map(({ symptoms, since, causes, suspects }) => [
      symptoms[0].name,
      since.slice(11, 16),
      (causes[0] ?? suspects[0])?.key,
    ])
    expect(found.sort(), time).toEqual([
      ['nosecret', '10:58', '/registry/secrets/backup/s3'],
      ['vanish', '10:58', '/registry/cronjobs/backup/vanish'],
    ])
  }
}, 60_000)

it('explains broken objects of cert-manager, and lists none of its requests', async () => {
  const { problemsAt, request, changes, problems, runUntil } = await recorded(/\/pki\//, '11:23:00')
  expect((await problems()).map(({ name }) => name)).not.toContain('blog')
  await runUntil(Date.parse(isoOf('11:26:00')), 300_000)
  const problemOf = async (name: string, time: string) =>
    (await problemsAt(time)).find(({ symptoms }) => symptoms.some((symptom) => symptom.name === name))

  const issuer = await problemOf('ext', '11:10:00')
  expect([issuer.causes, issuer.suspects[0].key]).toEqual([[], '/registry/secrets/pki/ext-ca'])
  expect(forMessage('symptom', issuer.symptoms[0].summary)).toBe(
    'Issuer ext is degraded (ErrGetKeyPair): … secret … not found …',
  )
  expect((await problemOf('short', '11:13:00')).suspects[0].key).toBe('/registry/cert-manager.io/issuers/pki/ca2')
  expect((await problemOf('blog', '11:25:00')).symptoms).toMatchObject([{ kind: 'Certificate' }])

  const kindsOf = async (query: object) =>
    new Set((await request('workloads', { runs: 'grouped', ...query })).items.map(({ kind }) => kind))
  expect(await kindsOf({})).toEqual(new Set(['Certificate', 'Issuer']))
  expect(await kindsOf({ kind: 'CertificateRequest' })).toEqual(new Set(['CertificateRequest']))

  const secrets = await changes({ resource: 'secrets', op: 'create,delete', grouping: 'true' })
  const entries = entriesOf(secrets)
  const folded = entries.filter(({ kind }) => kind === 'operation')
  expect(folded.map(({ change }) => change.grouping.operation.title)).toEqual(['Temporary keys of cert-manager'])
  expect(folded[0].changes).toEqual(secrets.filter(({ name }) => !/-(tls|ca)$/.test(name)))
  expect(entries.filter(({ kind, change }) => kind === 'change' && change.op === 'delete')).toMatchObject([
    { change: { name: 'ext-ca' } },
  ])
}, 60_000)

it('folds neither an ordinary Secret with a generated name, nor the deletion of a key by a person', async () => {
  const script = scriptedWrites(Date.parse(isoOf('11:00:00')))
  const operator = { manager: 'cert-manager', user: 'system:serviceaccount:cert-manager:cert-manager' }
  const labels = { 'cert-manager.io/next-private-key': 'true' }
  for (const name of ['web-4q9qh', 'web-g6fwz', 'token-x7k2p']) {
    const key = `/registry/secrets/pki/${name}`
    script.create(
      key,
      { apiVersion: 'v1', kind: 'Secret', metadata: name.startsWith('web') ? { labels } : {} },
      operator,
    )
    script.atMs += 5_000
    script.remove(key, name === 'web-g6fwz' ? 'bob@example.com' : operator.user)
  }
  const cluster = await replayedCluster({ ...script, startMs: script.startMs - 5_000, rules: [] })
  await cluster.runUntil(script.atMs + 60_000)
  const single = entriesOf(await cluster.changes({ grouping: 'true' })).filter(({ kind }) => kind === 'change')
  expect(single.map(({ change }) => `${change.op} ${change.name}`)).toEqual([
    'delete token-x7k2p',
    'create token-x7k2p',
    'delete web-g6fwz',
  ])
})
