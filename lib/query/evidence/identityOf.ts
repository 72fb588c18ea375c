/** Names an author in evidence: every candidate, with the full names that the audit log has. */
export function identityOf(
  candidates: readonly { user: string; actingAs: string | null }[],
  manager: string | null,
): string {
  if (candidates.length === 0) return manager === null ? 'unknown' : `unknown, with the field manager ${manager}`
  const names = candidates.map(({ user, actingAs }) => (actingAs ? `${user} as ${actingAs}` : user))
  return [...new Set(names)].sort().join(' or ')
}
