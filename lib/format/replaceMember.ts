import {
  type Cluster,
  type Disagreement,
  healthOf,
  type Member,
  type RecoveryPlan,
  roleOf,
  type RecoveryStep as Step,
} from '../contract/plain'
import { etcdctlStep, initialCluster } from './etcdctl'
import { backUp, disarm, hasAlarm, type Installed, type Procedure } from './procedures'
import { askMembers } from './recovery/checks'
import {
  checkTrusted,
  lead,
  savedFileOf,
  saveEach,
  savingFrom,
  showDifferences,
  snapshotStep,
  startUnchecked,
} from './recovery/comparison'
import { uncomparedHashes } from './recovery/disagreement'
import { namesOf, step } from './recovery/step'
import { identityChecks, sharedIdentity } from './sharedIdentity'
import { option, sh } from './shellQuote'

/** Replaces at most one member of a cluster that has its quorum, because membership must change one member at a time. */

export interface Repair extends Installed {
  readonly cluster: Cluster
  readonly members: readonly Member[]
  readonly plan: Pick<RecoveryPlan, 'distribution' | 'members'> | undefined
  readonly disagreement: Disagreement | undefined
  /** The healthy voters whose data is not in doubt. The leader is the last one. */
  readonly trusted: readonly [Member, ...Member[]]
}

/** Whether another cluster responds at the member's address. A status of an earlier release has only the endpoint. */
export const isForeign = ({ foreign }: Cluster, member: Member) =>
  member.latencyMs === null &&
  (member.isForeign === true || foreign.some(({ endpoint }) => member.clientUrls.includes(endpoint)))

const stateOf = ({ plan }: Repair, member: Member) => plan?.members.find(({ id }) => id === member.id)?.state
const isDamaged = (repair: Repair, member: Member) =>
  stateOf(repair, member) === 'damaged' || repair.disagreement?.wrongIds.includes(member.id) === true
const isGivenUp = (repair: Repair, member: Member) => isDamaged(repair, member) || stateOf(repair, member) === 'gone'

/** A running member with wrong data comes before one that is merely down, which may have the right data. */
function targetOf(repair: Repair): Member | undefined {
  const { cluster, members } = repair
  return (
    members.find((one) => isForeign(cluster, one)) ??
    members.find((one) => !one.healthy && isGivenUp(repair, one)) ??
    members.find((one) => isDamaged(repair, one)) ??
    members.find((one) => healthOf(one) === 'unhealthy')
  )
}

export function replaceMember(repair: Repair): Procedure[] {
  const { cluster, members, disagreement, distribution } = repair
  const member = targetOf(repair)
  const confusion = member && tellApart(repair, member)
  if (confusion) return [confusion]
  if (member === undefined || (member.peerUrls.length === 0 && distribution.replace === undefined)) return []
  const { id, name } = member
  const isWrong = disagreement !== undefined && isDamaged(repair, member)
  const isUrgent = isWrong || isForeign(cluster, member)
  if (!isUrgent && roleOf(member, true) === 'no leader') return [reconnect(member)]
  const title =
    name === ''
      ? `Remove ${id} if it will not be started`
      : `Replace ${name}${isUrgent || isGivenUp(repair, member) ? '' : ' if it cannot be restarted'}`
  const lines = disagreement
    ? [`The repair relies on the data of ${namesOf(repair.trusted)}.`, ...disagreement.facts]
    : [uncomparedHashes(cluster, members) ?? []].flat()
  const procedure = (...steps: Step[]) => [{ title, isUrgent, isRepair: true, lines, steps }]
  const others = members.filter((one) => one !== member && !one.isLearner)
  const alsoDown = others.filter((one) => healthOf(one) === 'unhealthy')
  // The wrong data is being served, so the steps bring back the voters that the replacement needs.
  const started = isWrong ? alsoDown.filter((one) => one.name !== '' && !isGivenUp(repair, one)) : []
  const healthy = others.filter((one) => one.healthy)
  if (healthy.length + started.length < cluster.quorum.needed) return procedure(...tooFewOthers(repair))
  if (name === '') return procedure(removal(repair, member))
  const isStarting = healthy.length < cluster.quorum.needed
  const voters = isStarting ? [...healthy, ...started] : healthy
  const running = members.filter((one) => one.healthy && !one.isLearner)
  const leader = repair.trusted.at(-1) ?? repair.trusted[0]
  const preparation = [
    ...saveData(repair),
    ...(isForeign(cluster, member) ? saveForeign(member, repair) : []),
    ...(disagreement ? [lead(leader, running, 'you start, stop or add a member', repair)] : []),
    ...(isStarting ? startVoters(repair, started, voters) : alsoDown.length > 0 ? [startOrRemove(alsoDown)] : []),
  ]
  const isLast = members.every(
    (one) => one === member || repair.trusted.includes(one) || !(isDamaged(repair, one) || one.isDisputed),
  )
  const ending = [
    ...(hasAlarm(cluster, 'CORRUPT') && isLast ? [disarm(repair.trusted)] : []),
    ...(disagreement ? [step(compareAgain)] : []),
  ]
  if (distribution.replace !== undefined) {
    const note = step(repair.plan?.distribution.note ?? '')
    return procedure(note, ...preparation, ...distribution.replace(member, repair.trusted), ...ending)
  }
  const isListExact = (isStarting || alsoDown.length === 0) && members.every((one) => one.name !== '')
  const leading = disagreement ? [lead(leader, voters, `you add ${name} again`, repair)] : []
  return procedure(...preparation, ...addAgain(repair, member, { isListExact, leading }), ...ending)
}

/** A step that names a failed member must not lead the operator to a voter that the quorum needs. */
function tellApart({ members }: Repair, target: Member): Procedure | undefined {
  const voters = members.filter(({ latencyMs, isLearner }) => latencyMs !== null && !isLearner)
  const [fact] = members
    .filter((one) => one === target || healthOf(one) === 'unhealthy')
    .flatMap((one) => sharedIdentity(one, voters, members) ?? [])
  if (fact === undefined) return undefined
  const warning = `${fact} The second is a responding voter. Do not stop or remove either, and leave their data directories in place, because that can cost the quorum.`
  const steps = [warning, ...identityChecks].map((text) => ({ text }))
  return { title: 'Tell the members apart before you replace one', isUrgent: true, isRepair: true, steps }
}

const compareAgain =
  'Run `etcdscope recover` again after a minute, with the flags that still apply. It says if members still differ.'

/** If members disagree, the data of each is saved, because the decision can be wrong. */
function saveData(repair: Repair): Step[] {
  const { cluster, members, disagreement, trusted } = repair
  if (disagreement === undefined) return [backUp(trusted[0], repair)]
  const running = members.filter(({ latencyMs }) => latencyMs !== null)
  return [
    ...saveEach(running, repair),
    showDifferences(cluster, running.filter(({ isLearner }) => !isLearner).map(savedFileOf)),
    checkTrusted(cluster, trusted, disagreement),
    // A snapshot is not the form that every distribution restores.
    ...(repair.distribution.backUp ? [backUp(trusted[0], repair)] : []),
  ]
}

const saveForeign = (member: Member, installed: Installed): Step[] => [
  snapshotStep(
    `${savingFrom(member, installed.members)} too. It belongs to another cluster, and only it has the writes that it accepted meanwhile. Do not restore this file.`,
    member,
    `foreign-${savedFileOf(member)}`,
    installed,
  ),
  step(
    `Do not continue if the original data directory of ${member.name} still exists. Restart it with that directory instead.`,
  ),
]

function tooFewOthers(repair: Repair): Step[] {
  const text = 'Too few other members are known to be healthy to change the membership safely. Recover them first.'
  if (repair.disagreement === undefined) return [{ text }]
  const [{ name }] = repair.trusted
  const rebuild = sh`etcdscope recover ${option('--intact', name)} ${option('--option', `rebuild:${name}`)}`
  return [...saveData(repair), { text: `${text} If you cannot, \`${rebuild}\` prints how to rebuild the cluster.` }]
}

const startOrRemove = (down: readonly Member[]) =>
  step(`Start or remove ${namesOf(down)} first. etcd can refuse to add a member while another voter is down.`)

function startVoters({ disagreement, distribution }: Repair, stopped: readonly Member[], voters: readonly Member[]) {
  const start = (member: Member) =>
    disagreement?.refusingIds.includes(member.id)
      ? startUnchecked(member)
      : `Start etcd on ${member.name} with its data.`
  return [
    ...stopped.map((member) => step(start(member), distribution.start)),
    askMembers(
      voters,
      distribution,
      'Check that the members which must keep the quorum respond, and repeat the command until they do.',
      (command) => command('endpoint', 'status', '--write-out=table'),
    ),
  ]
}

const removal = ({ trusted }: Repair, { id }: Member): Step =>
  etcdctlStep('Remove the member from the cluster.', trusted, 'member', 'remove', id)

function addAgain(repair: Repair, member: Member, { isListExact, leading }: { isListExact: boolean; leading: Step[] }) {
  const { members, trusted } = repair
  const { name, peerUrls } = member
  // etcd checks the list against the cluster, so it must not have members that were removed in the meantime.
  const settings = isListExact
    ? `\`${sh`--initial-cluster=${initialCluster(members)} --initial-cluster-state=existing`}\``
    : 'the initial cluster that the previous command printed and --initial-cluster-state=existing'
  return [
    { text: `Stop etcd on ${name} and move its data directory to a safe place.` },
    removal(repair, member),
    ...leading,
    etcdctlStep(
      'Add it again as a learner, which does not count towards quorum. If etcd reports an unhealthy cluster, try again in a few seconds.',
      trusted,
      'member',
      'add',
      '--learner',
      `--peer-urls=${peerUrls.join(',')}`,
      '--',
      name,
    ),
    {
      text: `Start etcd on ${name} with ${settings}. Change these two settings where the member has them now, because etcd rejects a variable that repeats a flag, and ignores both with a configuration file.`,
    },
    etcdctlStep(
      'When it has caught up, promote it. Replace NEW_ID with the ID that member add printed.',
      // With authentication, a follower of etcd 3.4 fails to forward this request. The leader is the last one.
      trusted.slice(-1),
      'member',
      'promote',
      'NEW_ID',
    ),
  ]
}

/** A member that responds but has no leader is cut off from its peers. Restarting or replacing it does not help. */
function reconnect({ name: listed, displayName: name = listed, peerUrls }: Member): Procedure {
  const steps = [
    {
      text: `Check that the other members can connect to ${peerUrls.join(' and ')}, and that ${name} can connect to their peer URLs.`,
    },
    { text: `Look for rejected peer certificates in the logs of ${name} and the leader.` },
  ]
  return { title: `Reconnect ${name} to its peers`, isUrgent: false, isRepair: true, steps }
}
