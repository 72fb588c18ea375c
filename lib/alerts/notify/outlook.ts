import type { Alert } from '../../contract'
import { timeOrNull } from '../../core/time/instant'
import type { AcknowledgeableAlert, StoreReader } from '../../store'
import type { DecryptedChannel } from './channels/decryptedChannel'
import { labelsOfChange } from './events/memberChanges'
import { labelsOf } from './notification'
import { quietUntil } from './quietHours'
import { documentOf, routesOf } from './routes'
import { compileSilences, endedSilencesMs, type Silencing } from './silencing'

type Unsent = NonNullable<Alert['unsent']>

/**
 * Returns a function that predicts when each channel will receive a firing alert, or why the channel will not. Channels
 * that already received the alert are omitted. The prediction uses the rules and stored groups of planner.ts. Do not
 * call the function for an alert that is muted by a silence or by a more severe alert.
 */
export function deliveryOutlook(reader: StoreReader, channels: readonly DecryptedChannel[], nowMs: number) {
  const routes = routesOf(channels)
  const quietEnds = new Map<string, number | null>()
  let members: ReturnType<typeof readMembers> | undefined
  let silencing: Promise<Silencing> | undefined
  let health: ReturnType<StoreReader['channelHealth']> | undefined

  return async (alert: AcknowledgeableAlert, notified: readonly { channelId: string; state: string }[]) => {
    const labels = labelsOf(alert)
    const changes = (alert.recentChanges ?? []).map((change) => ({
      ...change,
      labels: labelsOfChange({ labels }, change),
    }))
    const subjects = changes.length > 0 ? changes : [{ labels }]
    const matching = routes.filter((route) => subjects.some((subject) => route.accepts(alert.severity, subject.labels)))
    const unsent: Unsent = []
    if (matching.length === 0 && notified.length === 0) {
      unsent.push({ channel: null, reason: routes.length === 0 ? 'no-channel' : 'no-match', at: null })
    }
    if (changes.length > 0 && matching.length > 0 && notified.length === 0) {
      silencing ??= reader.silences(nowMs - endedSilencesMs).then(compileSilences)
      const { of: silenceAt } = await silencing
      const silences = changes.map((change) => silenceAt(change.labels, change.atMs))
      if (!silences.includes(null))
        return [{ channel: null, reason: 'silence', at: timeOrNull(silences.at(-1)?.endsMs ?? null) }] satisfies Unsent
    }
    for (const { channel } of matching) {
      const add = (reason: Unsent[number]['reason'], atMs: number | null) =>
        unsent.push({ channel: channel.name, reason, at: timeOrNull(atMs) })
      const state = notified.find(({ channelId }) => channelId === channel.id)?.state
      if (state === 'waiting') {
        health ??= reader.channelHealth()
        const own = (await health).find(({ channelId }) => channelId === channel.id)
        if (own !== undefined && own.failures > 0) add('retry', own.nextTryMs)
      }
      if (state !== undefined) continue
      members ??= readMembers(reader)
      const found = (await members).get(`${channel.id}\n${alert.id}`)
      if (found?.member.told) continue
      const key = `${channel.id}\n${alert.severity}`
      if (!quietEnds.has(key)) quietEnds.set(key, quietUntil(channel.quietHours, alert.severity, nowMs))
      const quietEndMs = quietEnds.get(key) ?? null
      if (quietEndMs !== nowMs) add('quiet-hours', quietEndMs)
      else if (found === undefined) add('scheduled', null)
      else if (found.group.newsSinceMs === null && found.member.wasCovered) add('known-problem', null)
      else add('scheduled', found.group.flushMs ?? null)
    }
    return unsent
  }
}

async function readMembers(reader: StoreReader) {
  const entries = (await reader.notifyGroups()).flatMap((row) => {
    const group = documentOf(row)
    return group.members.map((member) => [`${row.channelId}\n${member.alert.id}`, { group, member }] as const)
  })
  return new Map(entries)
}
