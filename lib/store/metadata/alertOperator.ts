import { isDeepStrictEqual } from 'node:util'
import type { AlertOperator, SavedRule } from '../interfaces/alerts'
import type { ChannelRow } from '../interfaces/notify'
import { type Models, nameTaken } from './client'
import type { Announce, LoggedChanges, LoggedObject } from './loggedChanges'
import { createNotifyOperator } from './notifyOperator'

const ruleSubject = (id: string): LoggedObject => ({
  kind: 'alert rule',
  async describe(db) {
    const rule = await db.alertRule.findUnique({ where: { id } })
    return rule && { ...JSON.parse(rule.document), name: rule.name }
  },
})

const alertSubject = (id: string): LoggedObject => ({
  kind: 'alert',
  async describe(db) {
    const alert = await db.alert.findUnique({ where: { id } })
    if (alert === null) return null
    const cluster = await db.cluster.findUnique({ where: { id: alert.clusterId } })
    const acknowledgement = await db.alertAcknowledgement.findUnique({ where: { alertId: id } })
    const { by = null, note = null } = acknowledgement ?? {}
    return { name: alert.rule, cluster: cluster?.name, acknowledgedBy: by, note }
  },
})

async function rulesChanged(db: Models, announce: Announce): Promise<void> {
  await db.alertEngine.updateMany({ data: { rulesRevision: { increment: 1 } } })
  announce('alerts')
}

async function isStored(db: Models, { id, name, document, sealed }: ChannelRow): Promise<boolean> {
  const stored = await db.channel.findFirst({ where: { id, name, sealed: new Uint8Array(sealed) } })
  return stored !== null && isDeepStrictEqual(JSON.parse(stored.document), document)
}

export function createAlertOperator({ clock, change, together }: LoggedChanges): AlertOperator {
  const saveRule = (within: typeof change, { id, name, source, document }: SavedRule) =>
    within(ruleSubject(id), async (db, announce) => {
      if ((await db.alertRule.count({ where: { name, source, id: { not: id } } })) > 0) throw nameTaken('A rule', name)
      const update = { name, source, document: JSON.stringify(document), updatedMs: clock.nowMs() }
      await db.alertRule.upsert({ where: { id }, update, create: { id, ...update } })
      await rulesChanged(db, announce)
    })
  return {
    saveAlertRule: (rule) => saveRule(change, rule),
    saveTogether: ({ rule, channels, silences }) =>
      together(async (within, db) => {
        for (const { replaces } of channels) if (replaces && !(await isStored(db, replaces))) return false
        const { saveChannel, saveSilence } = createNotifyOperator({ change: within })
        if (rule !== null) await saveRule(within, rule)
        for (const channel of channels) await saveChannel(channel)
        for (const silence of silences) await saveSilence(silence)
        return true
      }),
    deleteAlertRule: (id) =>
      change(ruleSubject(id), async (db, announce) => {
        const { count } = await db.alertRule.deleteMany({ where: { id, source: { not: 'settings' } } })
        if (count > 0) await rulesChanged(db, announce)
        return count > 0
      }),
    acknowledgeAlert: (alertId, { by, note }) =>
      change(alertSubject(alertId), async (db, announce) => {
        const alert = await db.alert.findUnique({ where: { id: alertId } })
        if (alert === null) return false
        const data = { alertId, atMs: clock.nowMs(), by, note }
        await db.alertAcknowledgement.upsert({ where: { alertId }, update: data, create: data })
        const wording = JSON.stringify(JSON.parse(alert.wordings ?? '{}').summary) ?? null
        await db.alertTransition.create({
          data: { ...data, kind: 'acknowledged', value: alert.value, summary: alert.summary, wording },
        })
        announce('alerts', alert.clusterId)
        return true
      }),
  }
}
