import { createHash } from 'node:crypto'
import type { Severity } from '../../contract'
import { compileMatchers } from '../../contract/alerts/labelMatch'
import type { Log } from '../../core/log'
import type { DecryptedChannel } from './channels/decryptedChannel'
import type { Deliver } from './deliver'
import type { Notification } from './notification'
import { resendMs } from './senders/alertmanager'

export const directRules = ['etcdscopeStorageFailing', 'etcdscopeDiskSpaceLow'] as const

export interface DirectAlert {
  readonly rule: (typeof directRules)[number]
  readonly severity: Severity
  readonly summary: string
  readonly description: string
}

interface Options {
  readonly instance: string
  readonly externalUrl: string
  readonly deliver: Deliver
  readonly log: Log
}

interface OpenAlert {
  alert: DirectAlert
  readonly startsMs: number
  endsMs: number | null
  /** Maps a channel ID to the time when the channel last received this alert as firing. */
  readonly sentMs: Map<string, number>
}

const severities: readonly Severity[] = ['info', 'warning', 'critical']
/** A resolution that cannot be delivered is retried for this long. */
const resolveWithinMs = 3_600_000

/** Sends alerts about etcdscope's own database. They bypass the outbox, because the outbox is in that database. */
export class DirectAlerts {
  readonly #open = new Map<string, OpenAlert>()

  constructor(private readonly options: Options) {}

  /** Call it regularly with all firing alerts. A failed delivery is retried in the next call. */
  async update(firing: readonly DirectAlert[], channels: readonly DecryptedChannel[], nowMs: number): Promise<void> {
    for (const open of this.#open.values()) {
      if (!firing.some(({ rule }) => rule === open.alert.rule)) open.endsMs ??= nowMs
    }
    for (const alert of firing) {
      const known = this.#open.get(alert.rule)
      if (known?.endsMs === null) known.alert = alert
      else {
        this.#open.set(alert.rule, { alert, startsMs: nowMs, endsMs: null, sentMs: new Map() })
        this.options.log(`${alert.summary}. ${alert.description}`, 'error')
      }
    }
    const usable = channels.filter(({ enabled, fault }) => enabled && fault === null)
    await Promise.all(
      [...this.#open.values()].flatMap((open) => usable.map((channel) => this.#send(open, channel, nowMs))),
    )
    for (const [rule, { endsMs, sentMs }] of this.#open) {
      if (endsMs !== null && (sentMs.size === 0 || nowMs - endsMs > resolveWithinMs)) this.#open.delete(rule)
    }
  }

  async #send(open: OpenAlert, channel: DecryptedChannel, nowMs: number): Promise<void> {
    const { alert, startsMs, endsMs, sentMs } = open
    const { instance, externalUrl, deliver } = this.options
    const labels = { alertname: alert.rule, severity: alert.severity, instance }
    const lastMs = sentMs.get(channel.id)
    const firing = endsMs === null
    if (firing) {
      const isWanted =
        severities.indexOf(alert.severity) >= severities.indexOf(channel.minSeverity) &&
        compileMatchers(channel.matchers)(labels)
      const repeatMs = channel.target.kind === 'alertmanager' ? resendMs : channel.repeatIntervalMs
      if (!isWanted || (lastMs !== undefined && nowMs - lastMs < repeatMs)) return
    } else if (lastMs === undefined || !channel.sendResolved) {
      sentMs.delete(channel.id)
      return
    }
    const fingerprint = createHash('sha256').update(JSON.stringify(labels)).digest('hex').slice(0, 16)
    const id = `${fingerprint}-${startsMs.toString(36)}`
    const notification: Notification = {
      reason: !firing ? 'resolved' : lastMs === undefined ? 'firing' : 'repeat',
      groupKey: JSON.stringify([alert.rule, instance]),
      groupLabels: { alertname: alert.rule, instance },
      stillFiring: firing,
      firingSeverities: firing ? [alert.severity] : [],
      alerts: [
        {
          id,
          fingerprint,
          labels,
          firing,
          startsMs,
          endsMs,
          isStored: false,
          cluster: instance,
          rule: alert.rule,
          severity: alert.severity,
          summary: alert.summary,
          annotations: { description: alert.description },
          value: firing ? 1 : 0,
          threshold: 0,
          comparison: '>',
          unit: 'count',
          runbookUrl: null,
          acknowledged: null,
        },
      ],
    }
    const key = `${id}-${channel.id}-${notification.reason}-${lastMs ?? 0}`
    if (!(await deliver(channel, { key, notification, externalUrl })).ok) return
    if (firing) sentMs.set(channel.id, nowMs)
    else sentMs.delete(channel.id)
  }
}
