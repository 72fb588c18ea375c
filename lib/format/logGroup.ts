import type { Incident, LogGroup } from '../contract'
import { listText } from '../core/text/listText'
import { exactNumber } from './units'

export const logGroupsHeading = "New in etcd's log"

/** Returns "m0 and m2 logged at least 24 times about m1". */
export function logGroupSource({ members, peers, count, isCountExact, countBefore }: Omit<LogGroup, 'score'>): string {
  const times = `${isCountExact ? '' : 'at least '}${count === 1 ? 'once' : `${exactNumber(count)} times`}`
  const before = countBefore > 0 ? ` (${exactNumber(countBefore)} before)` : ''
  return `${listText(members)} logged ${times}${before}${peers.length > 0 ? ` about ${listText(peers)}` : ''}`
}

export const logGroupText = (group: Omit<LogGroup, 'score'>) => `${logGroupSource(group)}: “${group.text}”.`

/** Returns the groups that the summary of the first cause does not quote already. */
export const unquotedLogGroups = ({ causes, logGroups = [] }: Pick<Incident, 'causes' | 'logGroups'>) =>
  logGroups.filter((group) => !causes[0]?.summary.includes(logGroupText(group)))
