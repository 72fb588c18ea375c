// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { keepAll } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { openOperatorWriter } from '@/lib/store'
import { openTables } from '../../../support/history/databaseTables'
import { testDatabase } from '../testDatabase'

const all = { role: 'viewer', clusters: null, namespaces: null } as const

/** Creates, changes and deletes objects of each kind that the operator log covers, and returns the database. */
async function changeAll() {
  const record = await testDatabase()
  const writer = await openOperatorWriter({ databaseUrl: record.databaseUrl, clock: systemClock })
  onTestFinished(() => writer.close())
  const operator = writer.as('ada')
  const times = { createdMs: 1, updatedMs: 1 }
  const rule = { id: 'rule-1', name: 'Ours', source: 'database' } as const
  const channel = { id: 'channel-1', name: 'office', document: { kind: 'slack' }, ...times }
  const silence = { id: 'silence-1', matchers: [], author: 'ada', reason: 'night', startsMs: 1, endsMs: 2, ...times }
  const user = { id: 'user-1', name: 'bob', subject: null, password: 'hash-canary', createdMs: 1, seenMs: null, ...all }
  const token = { id: 'token-1', name: 'ci', hash: 'token-canary', createdMs: 1, createdBy: null, endsMs: null }
  await operator.saveAlertRule({ ...rule, document: { value: 1 } })
  await operator.saveAlertRule({ ...rule, document: { value: 2 } })
  await operator.deleteAlertRule(rule.id)
  await operator.saveSilence(silence)
  await operator.deleteSilence(silence.id)
  await operator.saveChannel({ ...channel, sealed: Buffer.from('sealed-canary') })
  await operator.recordChannelTest(channel.id, { atMs: 1, error: null })
  await operator.deleteChannel(channel.id)
  await operator.setRetentionPolicy(record.cluster, keepAll, 1)
  await operator.saveUser(user)
  await operator.saveUser({ ...user, role: 'admin' })
  await operator.endSessions(user.id)
  await operator.addLink({ hash: 'link-canary', userId: user.id, endsMs: 9 })
  await operator.useLink('link-canary', 1, { password: 'hash-canary-2', newUser: null })
  await operator.deleteUser(user.id)
  await operator.createToken({ ...token, usedMs: null, ...all })
  await operator.deleteToken(token.id)
  // Deleting a missing object adds no entry.
  await operator.deleteToken(token.id)
  return record
}

it('logs every change with its user, old state and new state, but no secrets', async () => {
  const { reader } = await changeAll()
  const rows = (await reader.operatorLog({ limit: 100, beforeSeq: null })).reverse()
  const entries = rows.map(({ kind, name, note, before, after }) => {
    const verb = before === null ? 'made' : after === null ? 'gone' : 'changed'
    return [verb, kind, name, ...(note === null ? [] : [note])].join(' ')
  })
  expect(entries).toEqual([
    'made alert rule Ours',
    'changed alert rule Ours',
    'gone alert rule Ours',
    'made silence night',
    'gone silence night',
    'made channel office',
    'changed channel office test succeeded',
    'gone channel office',
    'made retention prod',
    'made user bob a new password',
    'changed user bob',
    'changed user bob signed out everywhere',
    'changed user bob a link to set a password',
    'changed user bob a new password, by link',
    'gone user bob',
    'made token ci',
    'gone token ci',
  ])
  expect(rows[1]).toMatchObject({ by: 'ada', before: { value: 1 }, after: { value: 2 } })
  expect(JSON.stringify(rows)).not.toContain('canary')
})

it('detects an entry that was altered or deleted by hand', async () => {
  const { reader, path } = await changeAll()
  const intact = await reader.verifyOperatorLog()
  expect(intact).toMatchObject({ entries: 17, firstBad: null, holdsKnownHead: null })
  expect((await reader.verifyOperatorLog(intact.head)).holdsKnownHead).toBe(true)
  const db = openTables(path)
  onTestFinished(db.close)
  for (const [sql, seq] of [
    [`UPDATE operator_log SET by = 'eve' WHERE seq = 12`, 12],
    [`UPDATE operator_log SET after = before WHERE seq = 2`, 2],
    ['DELETE FROM operator_log WHERE seq = 1', 1],
  ] as const) {
    db.exec(sql)
    expect((await reader.verifyOperatorLog()).firstBad?.seq).toBe(seq)
  }
})

async function userWithLink() {
  const { databaseUrl, reader } = await testDatabase()
  const writer = await openOperatorWriter({ databaseUrl, clock: systemClock })
  onTestFinished(() => writer.close())
  const operator = writer.as('ada')
  const user = { id: 'user-1', name: 'bob', subject: null, password: null, createdMs: 1, seenMs: null, ...all }
  await operator.saveUser({ ...user, role: 'admin' })
  await operator.addLink({ hash: 'link', userId: user.id, endsMs: 9 })
  return {
    useLink: () => operator.useLink('link', 1, { password: 'hash', newUser: null }),
    demote: () => operator.saveUser(user),
    newestFirst: () => reader.operatorLog({ limit: 100, beforeSeq: null }),
  }
}

it('logs one password change if two requests use a link at the same time', async () => {
  const { useLink, newestFirst } = await userWithLink()
  const users = await Promise.all([useLink(), useLink()])
  expect(users.filter((user) => user !== null)).toHaveLength(1)
  expect((await newestFirst()).filter(({ note }) => note === 'a new password, by link')).toHaveLength(1)
})

it('keeps a demotion that commits while the user sets a password by link', async () => {
  const { useLink, demote, newestFirst } = await userWithLink()
  await Promise.all([useLink(), demote()])
  expect((await newestFirst())[0].after).toMatchObject({ role: 'viewer' })
})
