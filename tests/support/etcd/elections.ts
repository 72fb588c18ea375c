import { existsSync, readFileSync } from 'node:fs'
import type { EtcdMember } from './etcdMember'

/** With this timeout, a member that is short of CPU for some seconds starts no election. */
export const calmElections = ['--election-timeout=10000']

/** Returns the terms after the first that a member won without a leadership transfer, according to the members' logs. */
export function unplannedTerms(members: readonly EtcdMember[]): number[] {
  const log = members.map(({ logFile }) => (existsSync(logFile) ? readFileSync(logFile, 'utf8') : '')).join('\n')
  const termsIn = (pattern: RegExp) => [...log.matchAll(pattern)].map(([, term]) => Number(term))
  const transferred = termsIn(/\[term (\d+)\] received MsgTimeoutNow/g)
  return termsIn(/became leader at term (\d+)/g)
    .sort((a, b) => a - b)
    .slice(1)
    .filter((term) => !transferred.includes(term - 1))
}
