/** Formats a lease ID like `etcdctl lease list`, as 16 hex digits. */
export function leaseHex(leaseId: string): string {
  return BigInt(leaseId).toString(16).padStart(16, '0')
}
