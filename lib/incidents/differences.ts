import type { CauseKind } from '../contract'
import { compareVersions, minorVersion } from '../core/cluster/serverVersion'
import { listText } from '../core/text/listText'
import { comparedSetting } from '../doctor/settings'
import { etcdctlAtMember, memberIdOr } from '../format/clusterCommands'
import { convincingScore, type DetectorFinding, type Difference, partsOf } from './finding'
import { linesIn, textOf } from './timeline/logLines'
import { changeText, isAddress, labelOf, type Reading, settingsOf } from './timeline/memberSettings'
import { stepMs } from './timeline/sampleGrid'
import { baselineMs, type Timeline } from './timeline/timeline'

/** Compares the members of a finding with their own past and with the other members, so that advice starts there. */

const peerFaults: readonly CauseKind[] = [
  'link-cut',
  'member-isolated',
  'member-rejoin',
  'peer-latency',
  'peer-tls',
  'quorum-lost',
]

/** The causes that a setting can produce, however long ago it was set. */
const produces: readonly (readonly [RegExp, readonly CauseKind[]])[] = [
  [/^quota$/, ['quota-exceeded']],
  [/^maxFiles$/, ['fd-exhaustion']],
  [/^version$/, ['failed-start', 'member-crash', 'restart-loop', 'corruption', 'rejected-requests', 'apply-stall']],
  [/^(heartbeat|election|pre-vote)/, [...peerFaults, 'leader-placement']],
  [/^snapshot/, ['snapshot-transfer', 'memory-growth']],
  [/^max-(request|concurrent)/, ['rejected-requests', 'large-values', 'corruption']],
  [/-dir$/, ['failed-start', 'data-loss', 'corruption']],
  [/^peer-.*-file$/, ['peer-tls', 'member-isolated', 'failed-start']],
  [/^peerAddress$/, [...peerFaults, 'failed-start']],
  [/^clientAddress$/, ['member-down', 'member-stopped', 'client-tls', 'traffic-drop', 'storage-failure']],
]

/** A member takes on new values while it is away. During any other finding, a change is more likely a repair. */
const absences = /^(failed-start|restart-loop|quorum-lost|data-loss|member-(down|stopped|crash))$/

function adviceOn(timeline: Timeline, name: string, member: string, now: Reading, usual: Reading): string | null {
  const id = memberIdOr(timeline.historyOf(member)?.memberId)
  if (name === 'peerAddress')
    return `Compare ${member}'s peer URL with \`${etcdctlAtMember} member list\`. If they differ, run \`${etcdctlAtMember} member update ${id} --peer-urls=NEW_URL\`, or restore the previous address.`
  if (name === 'clientAddress' && now.urls && now.urls.advertised === usual.urls?.advertised)
    return `${member} now listens on ${now.urls.listened} instead of ${usual.urls.listened}, but still advertises ${now.urls.advertised}. Check its \`--listen-client-urls\`.`
  if (name === 'clientAddress')
    return `${member} now advertises ${now.urls?.advertised} instead of ${usual.urls?.advertised}. Check that clients and etcdscope use the new address.`
  if (isAddress(name)) return null
  if (name === 'version' && compareVersions(minorVersion(now.text), minorVersion(usual.text)) < 0)
    return `This is a downgrade. Unless it was enabled with etcdctl first, start etcd ${usual.text} on ${member} again.`
  if (name.endsWith('-dir')) return `Undo the change of \`--${name}\` on ${member}, or move its files to the new place.`
  if (name === 'version') return `Check ${member} against the upgrade notes for etcd ${usual.text} and ${now.text}.`
  if (now.value === undefined) return `Check why ${member} has ${name} ${now.text} instead of ${usual.text}.`
  const flag = name === 'quota' ? '--quota-backend-bytes' : 'LimitNOFILE'
  // A higher limit needs no repair, and lowering it could spread the fault.
  return now.value < (usual.value ?? 0) ? `Raise \`${flag}\` on ${member} to ${usual.text}, and restart it.` : null
}

type Subject = Pick<DetectorFinding, 'kind' | 'members' | 'fromMs' | 'toMs'>

/** Returns the differences of a finding's members, those that can produce it first. */
export function differencesOf(timeline: Timeline, finding: Subject): Difference[] {
  const { kind, members, fromMs, toMs } = finding
  const untilMs = Math.max(fromMs + 3 * stepMs, absences.test(kind) ? toMs - 2 * timeline.scrapeMs : 0)
  const all = new Map(timeline.members.map((member) => [member, settingsOf(timeline, member)]))
  const readings = (member: string, name: string) =>
    (all.get(member)?.get(name) ?? []).filter(({ atMs }) => atMs <= untilMs)
  const canProduce = (name: string) => produces.some(([names, kinds]) => names.test(name) && kinds.includes(kind))

  function compare(member: string, name: string): Difference[] {
    const [now, before] = readings(member, name).toReversed()
    if (now === undefined || name === 'authRevision' || (members.length === 0 && !canProduce(name))) return []
    const isHigher = ({ value = 0 }: Reading) => value > (now.value ?? 0)
    const stillMatters = (old: Reading) =>
      canProduce(name) && (isHigher(old) || (name === 'peerAddress' && isStillDialed(timeline, finding, old)))
    if (before !== undefined && (now.atMs >= fromMs - baselineMs || stillMatters(before))) {
      const advice = isAddress(name) && !canProduce(name) ? null : adviceOn(timeline, name, member, now, before)
      return [{ name, member, text: changeText(name, member, before, now), advice }]
    }
    // Other settings, such as directories, normally differ between members.
    if (!comparedSetting.test(name) && !/^(quota|maxFiles|version)$/.test(name)) return []
    const currentOf = (other: string) => readings(other, name).at(-1)
    const others = timeline.othersThan(member).flatMap((other) => currentOf(other) ?? [])
    const usual =
      others.find(isHigher) ?? (others.every(({ text }) => text === others[0]?.text) ? others[0] : undefined)
    if (usual === undefined || usual.text === now.text) return []
    const names = listText(timeline.members.filter((other) => currentOf(other)?.text === usual.text))
    const text = `${labelOf(name)} on ${member} is ${now.text}, against ${usual.text} on ${names}.`
    return [{ name, member, text, advice: canProduce(name) ? adviceOn(timeline, name, member, now, usual) : null }]
  }

  const rankOf = ({ name, advice }: Difference) => (advice === null ? 0 : canProduce(name) ? 2 : 1)
  return (members.length > 0 ? members : timeline.members)
    .flatMap((member) => [...(all.get(member)?.keys() ?? [])].flatMap((name) => compare(member, name)))
    .sort((a, b) => rankOf(b) - rankOf(a))
}

/** Whether connection errors still name an earlier address. */
function isStillDialed(timeline: Timeline, { fromMs, toMs }: Subject, old: Reading) {
  const hosts = old.text.split(', ').map((url) => `${url.replace(/^\w+:\/\//, '')}:`)
  const errors = linesIn(timeline, { fromMs, toMs }, 'peer-unhealthy', 'peer-inactive').map(textOf)
  return errors.some((error) => hosts.some((host) => error.includes(host)))
}

/** Adds a finding's differences. A new peer address looks like a network fault, so it takes the place of one. */
export function withDifferences(timeline: Timeline, finding: DetectorFinding): DetectorFinding {
  if (finding.score < convincingScore) return finding
  const differences = differencesOf(timeline, finding)
  const limit = differences.find(({ name }) => name.startsWith('max-'))
  if (limit && finding.kind === 'rejected-requests')
    return { ...finding, differences, suspectedTitle: `${finding.title}, possibly because of ${limit.name}` }
  const { member } = differences.find(({ name }) => name === 'peerAddress') ?? {}
  if (member === undefined || !['link-cut', 'member-isolated'].includes(finding.kind))
    return { ...finding, differences }
  return {
    ...finding,
    differences,
    members: [member],
    suspectedTitle: `${member} has a new peer address, and the others possibly dial the old one`,
    summary: `Peer connections to ${member} fail. The others dial the address in the member list, which a restart does not change.`,
    rivals: ['a firewall that blocks the new address', '`etcdctl member list` shows the address that the others dial.'],
    nextStep: `Check the firewall and routes to the peer port of ${member}.`,
  }
}

const maxNamed = 3
/** The advice for these causes has nothing that makes another step safe, so a message can leave it out. */
const withoutWarnings: readonly CauseKind[] = [
  'link-cut',
  'member-down',
  'member-stopped',
  'failed-start',
  'fd-exhaustion',
]

/** Spells out the advice on the first setting for one member. Other members get their own only if their values differ. */
function adviceOf(differences: readonly Difference[]): readonly [first: string, details: string] {
  const [first, ...others] = differences.filter(({ name, advice }) => name === differences[0]?.name && advice)
  if (!first?.advice || others.length === 0) return [first?.advice ?? '', '']
  const own = others.filter(({ member, advice }) => advice !== first.advice?.replaceAll(first.member, member))
  return [
    `${first.advice} Repeat for ${listText(others.map(({ member }) => member))}${others.length > 1 ? ', one at a time' : ''}.`,
    own.map(({ advice }) => advice).join(' '),
  ]
}

/** Puts the differences at the start of a cause's summary and next step. */
export function ledByDifferences(finding: DetectorFinding): DetectorFinding {
  const named = finding.differences?.slice(0, maxNamed) ?? []
  const [advice, details] = adviceOf(finding.differences ?? [])
  const facts = named.map(({ text }) => text)
  if (!advice) return { ...finding, summary: [finding.summary, ...facts].join(' ') }
  const [first, later] = partsOf(finding.nextStep)
  return {
    ...finding,
    summary: [...facts, finding.summary].join(' '),
    nextStep: withoutWarnings.includes(finding.kind)
      ? [advice, [details, first, later].filter(Boolean).join(' ')]
      : [`${advice} ${first}`, [details, later].filter(Boolean).join(' ')],
    stepKind: `${named[0]?.name} ${finding.stepKind ?? ''}`.trim(),
    // A limit is raised with a restart.
    ...((named[0]?.name === 'quota' || named[0]?.name === 'maxFiles') &&
      !absences.test(finding.kind) && { pausesMember: true }),
  }
}
