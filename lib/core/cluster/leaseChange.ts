/** Whether a key is permanent is part of its state. Which lease it has is not, because a client gets a new one with each session. */

export type LeaseChange = 'added' | 'removed'

/** A lease ID is 0n for a permanent version, and undefined if there is no such version or if it is unknown. */
export function leaseChangeOf(before: bigint | undefined, after: bigint | undefined): LeaseChange | null {
  if (before === undefined || after === undefined || (before === 0n) === (after === 0n)) return null
  return after === 0n ? 'removed' : 'added'
}

interface Version {
  readonly op: string
  readonly leaseId: bigint
}

const leaseOf = (version: Version | null | undefined) => (version?.op === 'delete' ? undefined : version?.leaseId)

export const leaseChangeBetween = (before: Version | null | undefined, after: Version | null | undefined) =>
  leaseChangeOf(leaseOf(before), leaseOf(after))

const phrases = { added: 'lease added, so the key will expire', removed: 'lease removed, so the key is permanent' }

/** `ofValue` is the summary of the value's change, or null if the value is the same. */
export const leaseSummary = (change: LeaseChange, ofValue: string | null): string =>
  ofValue === null ? phrases[change] : `${phrases[change]}; ${ofValue}`
