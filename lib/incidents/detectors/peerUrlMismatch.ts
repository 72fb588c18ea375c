import { addressOf } from '../../core/cluster/memberName'
import { etcdctlAtMember } from '../../format/clusterCommands'
import { option, sh } from '../../format/shellQuote'
import type { Step } from '../finding'
import { linesIn, type TimelineLogLine, textOf } from '../timeline/logLines'
import type { Timeline } from '../timeline/timeline'

/** A joining member exits if its flags differ from the member list. Either of the two can be wrong. */

const unmatched = /no match found for existing member \(([\da-f]+), \[([^\]]+)\]\)/

/** Returns the step for the side that is wrong, or undefined if the error names no member. */
export function peerUrlStep(timeline: Timeline, error: TimelineLogLine): Step | undefined {
  const [, id, urls] = unmatched.exec(textOf(error)) ?? []
  if (id === undefined || urls === undefined) return undefined
  const { member } = error
  const listed = urls.split(' ')
  const running = timeline.histories.find(({ states }) =>
    states.some(({ memberId, state, term }) => memberId === id && state !== 'down' && term !== null),
  )
  const hasJoined = running !== undefined || timeline.logLines.some(({ fields }) => fields.memberId === id)
  if (hasJoined)
    return `The member list has ${listed} for ${timeline.nameOf(id) ?? id}, but \`--initial-cluster\` of ${member} does not. Correct that entry, and start etcd again.`

  const start = linesIn(timeline, { fromMs: 0, toMs: error.atMs + 1, members: [member] }, 'starting').at(-1)
  const flag = (name: string) => start?.fields.details?.[name]?.split(/,\s*/) ?? []
  const own = flag('initial-advertise-peer-urls')
  const update = `\`${sh`${etcdctlAtMember} member update ${id} ${option('--peer-urls', own.join() || 'PEER_URL')}`}\``
  const clientAddresses = [...flag('advertise-client-urls'), ...flag('listen-client-urls')].map(addressOf)
  if (listed.some((url) => addressOf(url) !== undefined && clientAddresses.includes(addressOf(url))))
    return `${member} was added with its client URL ${listed} as the peer URL. Run ${update}, and start etcd again.`
  return [
    `Member ${id} was added with the peer URL ${listed}, but ${member} starts with ${own.join() || 'another'}. If the member list is wrong, run ${update}, and start etcd again.`,
    `Otherwise, put ${listed} into \`--initial-advertise-peer-urls\` and \`--initial-cluster\` of ${member}.`,
  ]
}
