import { listText } from '../core/text/listText'
import type { TimeSpan } from '../core/time/timeSpan'
import { plural } from '../format/units'
import { type Clue, durationsText, type SharedFault, stateClue } from './finding'
import { campaignsDuring, lacksQuorum } from './timeline/outages'
import type { Timeline } from './timeline/timeline'

const lostNetwork: SharedFault = {
  fault: 'network',
  describe: (names) => ({
    title: `${names} lost their network`,
    summary: `${names} did not respond. They logged election attempts meanwhile, so they were running and could not reach a majority.`,
    nextStep: `Check the switch, the routes and the firewall that the hosts of ${names} share.`,
  }),
}

/** Describes a member's silences as a network outage, if its log proves that it kept running. Otherwise returns null. */
export function networkOutage(
  timeline: Timeline,
  member: string,
  silences: readonly TimeSpan[],
  howLong = durationsText(silences),
) {
  const campaigns = silences.map((one) =>
    lacksQuorum(timeline, one.toMs - 1) ? [] : campaignsDuring(timeline, member, one),
  )
  const attempts = new Set(campaigns.flat().filter(({ kind }) => kind === 'election-started')).size
  if (attempts === 0) return null
  const text = `${member} logged ${plural(attempts, 'election attempt')} meanwhile, so it was running and could not reach its peers.`
  const silent = `${member} did not respond ${howLong}.`
  return {
    kind: 'member-isolated' as const,
    suspectedTitle: undefined,
    title: `${member} ${silences.length > 1 ? 'keeps losing' : 'lost'} its network`,
    summary: `${silent} ${text}`,
    nextStep: `Check the network interface, the switch port, the routes and the firewall of the host of ${member}.`,
    rivals: null,
    shared: lostNetwork,
    clues: [stateClue(0.6, silent), { weight: 0.3, source: 'log', text } satisfies Clue],
  }
}

/** Describes a member that did not respond and returned without a restart. Metrics cannot show why. */
export const networkOrPause = (members: readonly string[], howLong: string, member = listText(members)) => ({
  kind: 'member-down' as const,
  suspectedTitle:
    members.length > 1
      ? `${member} were unreachable: possibly their network or paused processes`
      : `${member} was unreachable: possibly its network or a paused process`,
  summary: `${member} did not respond ${howLong}, and continued without a restart. ${members.length > 1 ? 'Their' : 'Its'} network may have been down.`,
  rivals: [
    'a paused process',
    `The log of ${member} would tell: a member without a network keeps logging election attempts, and a paused one logs nothing.`,
  ] as const,
  nextStep: `Check the host of ${member} for network outages, CPU throttling, swapping and virtual machine pauses.`,
})

/** Describes a silence after which the member logged nothing more. */
export const unloggedPause = (members: readonly string[], member = listText(members)) => ({
  suspectedTitle:
    members.length > 1
      ? `${member} were unreachable, possibly because they were paused`
      : `${member} was unreachable, possibly because its process was paused`,
  rivals: [
    'a network outage during which its log was not collected',
    `Look for election attempts in the log on the host of ${member}. A paused member logs none.`,
  ] as const,
})
