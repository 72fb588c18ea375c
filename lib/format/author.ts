import type { AuditRequestItem, Change } from '../contract'
import { shortUser } from '../contract/plain'

export { shortUser }

export function formatUser({ user, actingAs }: Pick<AuditRequestItem, 'user' | 'actingAs'>): string {
  const name = user === '' ? 'unknown user' : shortUser(user)
  return actingAs === null ? name : `${name} as ${shortUser(actingAs)}`
}

/** Formats the author of a change. An uncertain attribution lists every candidate, so that it is not taken as fact. */
export function authorOf(by: NonNullable<Change['by']>): string {
  if (by.certainty !== 'oneOf') return formatUser(by)
  const others = by.alternatives?.map(formatUser) ?? []
  // The doubt comes first, so that it stays visible when a narrow column truncates the text.
  return others.length === 0 ? `possibly ${formatUser(by)}` : `either ${[formatUser(by), ...others].join(' or ')}`
}

/** Formats the author for the CLI: a user with the certainty in parentheses, or else the field manager. */
export function authorOrManager({ by, manager }: Pick<Change, 'by' | 'manager'>): string {
  if (by === undefined) return manager ?? ''
  return by.certainty === 'oneOf' ? authorOf(by) : `${authorOf(by)} (${by.certainty})`
}

/** Returns the user and client if the audit log has them, otherwise the field manager. */
export function writerOf({ by, manager }: Pick<Change, 'by' | 'manager'>): string | null {
  if (by === undefined) return manager
  return by.certainty === 'oneOf' || by.tool === '' ? authorOf(by) : `${authorOf(by)} with ${by.tool}`
}

export const certaintyText = {
  exact: 'The audit event proves that this request made the change.',
  likely: 'No other user’s request in the audit log fits this change.',
  oneOf: 'Requests from several users fit this change.',
} as const
