import {
  alertHref,
  type ChannelInput,
  type ChannelTarget,
  incidentHref,
  maintenanceHref,
  recoveryHref,
  screenHref,
} from '../../../contract'
import { externalHref } from '../../../core/basePath'
import { runbookOf } from '../../builtin'
import type { Network } from '../network/postJson'
import type { Notification, NotifiedAlert } from '../notification'
import type { SendOutcome } from '../sendOutcome'

/** A channel with its secrets in plain text. It exists only in memory. */
export interface DecryptedChannel extends ChannelInput {
  readonly id: string
  /** The reason why the channel cannot send, or null if it can. */
  readonly fault: string | null
}

export type ChannelOf<K extends ChannelTarget['kind']> = DecryptedChannel & {
  readonly target: Extract<ChannelTarget, { kind: K }>
}

/** A message to deliver. Its idempotency key is the same for every attempt. */
export interface Delivery {
  readonly key: string
  readonly notification: Notification
  /** Set if the message was delayed. It says by how much, and what has happened since. */
  readonly late?: string | undefined
  /** The public URL of etcdscope, without a trailing slash. */
  readonly externalUrl: string
}

/** Converts the message to the receiver's format and sends it. Never throws. */
export type Sender<K extends ChannelTarget['kind']> = (
  channel: ChannelOf<K>,
  delivery: Delivery,
  network: Network,
) => Promise<SendOutcome>

const pageUrl = (externalUrl: string, alert: Pick<NotifiedAlert, 'cluster' | 'id' | 'isStored'>): string =>
  externalHref(externalUrl, alert.isStored === false ? '/' : alertHref(alert))

/** Returns the URL of the alert's incident or page, or of the start page if the alert is not in the database. */
export function alertUrl(externalUrl: string, alert: Pick<NotifiedAlert, 'cluster' | 'id' | 'isStored' | 'labels'>) {
  const { incident } = alert.labels
  if (incident === undefined || alert.isStored === false) return pageUrl(externalUrl, alert)
  return externalHref(externalUrl, incidentHref(alert.cluster, incident))
}

/** The rule's own runbook URL, or else the built-in runbook on the alert page. */
export function runbookUrlOf(externalUrl: string, alert: NotifiedAlert): string | null {
  return alert.runbookUrl ?? (runbookOf(alert.rule) === null ? null : `${pageUrl(externalUrl, alert)}#runbook`)
}

/** The diff of the newest change that the alert counts. */
export function changeUrlOf(externalUrl: string, { cluster, changeId: at }: NotifiedAlert): string | null {
  return at === undefined ? null : externalHref(externalUrl, screenHref(cluster, 'history', { at }))
}

export const recoveryUrlOf = (externalUrl: string, alert: NotifiedAlert): string | null =>
  alert.needsRecovery ? externalHref(externalUrl, recoveryHref(alert.cluster)) : null

export const stepsUrlOf = (externalUrl: string, alert: NotifiedAlert): string | null =>
  alert.needsSpace ? externalHref(externalUrl, maintenanceHref(alert.cluster)) : null

/** Programs and mail filters read the titles of all other channels, so those keep the prefix `[FIRING:n]`. */
export const isChat = ({ target }: DecryptedChannel) =>
  ['slack', 'teams', 'discord', 'telegram', 'ntfy'].includes(target.kind)

export const isForPeople = (channel: DecryptedChannel) => isChat(channel) || channel.target.kind === 'email'
