import type { AuthEdit } from '../../contract'
import type { AccessSurvey } from '../../etcd'
import type { AuthChangeInput, AuthState } from '../../store'
import { accessEdits } from './accessEdits'
import { type AuthCalls, hiddenCalls } from './authCalls'

/** Decides what one read of etcd's users and roles adds to their history. It has no I/O. */

export interface AuthRead {
  /** Null if the read was denied. */
  readonly survey: AccessSurvey | null
  /** From the scrape before the read. */
  readonly revision: number | null
  /** Since the state was last known. Null if some were not counted. */
  readonly calls: AuthCalls | null
  readonly startedMs: number
  readonly endedMs: number
}

export interface KnownAuth {
  readonly state: AuthState
  /** Until when the state is known to have lasted. */
  readonly untilMs: number
  /** How many changes the last read found beyond its revision, because they were made after its scrape. */
  readonly ahead: number
  /** Set if the last read did not show a grant that its scrape had counted. The next scrape can count its revocation. */
  readonly missedGrant?: boolean
}

export function afterRead(known: KnownAuth | null, read: AuthRead): { known: KnownAuth; changes: AuthChangeInput[] } {
  const { survey, revision, startedMs, endedMs } = read
  const { state: old, untilMs = startedMs, ahead = 0 } = known ?? {}
  // Only authentication denies a read.
  const enabled = survey?.enabled ?? true
  const state: AuthState = {
    readMs: startedMs,
    revision,
    enabled,
    access: survey === null ? (old?.access ?? null) : { users: survey.users, roles: survey.roles },
    deniedSinceMs: survey === null ? (old?.deniedSinceMs ?? untilMs) : null,
  }
  if (old === undefined) return { known: { state, untilMs: startedMs, ahead: 0 }, changes: [] }

  // The clock can have been set back.
  const since = (fromMs: number, edit: AuthEdit, widens = false): AuthChangeInput => ({
    fromMs: Math.min(fromMs, startedMs),
    toMs: endedMs,
    edit,
    widens,
  })
  const wasDenied = old.deniedSinceMs !== null
  const accessMs = old.deniedSinceMs ?? untilMs
  const edits = survey && old.access ? accessEdits(old.access, survey) : []
  const isDisabled = old.enabled && !enabled
  // etcd counts every change except the enabling of authentication. A restore lowers the count.
  const counted = revision === null || old.revision === null ? 0 : Math.max(0, revision - old.revision)
  const unexplained = counted - ahead - edits.length - Number(isDisabled)
  const isUnread = survey === null || wasDenied
  const found = [
    ...edits.map(({ edit, widens }) => since(accessMs, edit, widens)),
    ...(old.enabled === false && enabled ? [since(untilMs, { kind: 'auth-enabled' })] : []),
    ...(isDisabled ? [since(untilMs, { kind: 'auth-disabled' }, true)] : []),
  ]
  const hidden = read.calls && hiddenCalls(read.calls, found)
  const hidesGrant = hidden !== null && hidden.granting > 0
  // Without the calls, any two changes that left no difference can be a grant and its revocation.
  const mayBeUndone = hidden ? hidden.undoing > 0 && (hidesGrant || known?.missedGrant === true) : unexplained >= 2
  const mayWiden = !isUnread && mayBeUndone
  const changes = [
    ...(survey !== null && wasDenied ? [since(accessMs, { kind: 'unreadable' })] : []),
    ...(unexplained > 0
      ? [since(untilMs, { kind: isUnread ? 'unread' : 'unseen', count: unexplained }, mayWiden)]
      : []),
    ...found,
  ]
  const isCounted = counted > 0 && !isUnread
  const next = { state, untilMs: startedMs, ahead: isCounted ? Math.max(0, -unexplained) : 0 }
  return { known: { ...next, missedGrant: hidesGrant && unexplained > 0 && !mayWiden }, changes }
}
