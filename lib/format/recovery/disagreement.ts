import { type Cluster, type Disagreement, type Member, quorumSize } from '../../contract/plain'
import { namesOf } from './step'

/** Decides whose data can be trusted when the members are known to disagree. A guess decides nothing (ADR 0063). */

/** What the status of the cluster does not show. The lists have member IDs. */
export interface Testimony {
  /** The members that exit at their start, because their hash differs from that of a peer. */
  readonly refusing?: readonly string[]
  /** True if the recorded history ended because the majority did not have it. */
  readonly hasOtherHistory?: boolean
  /** What the operator says. */
  readonly intact?: readonly string[]
  readonly damaged?: readonly string[]
  readonly gone?: readonly string[]
}

interface Decision {
  readonly decidedBy: Disagreement['decidedBy']
  readonly trusted: readonly Member[]
  readonly wrong: readonly Member[]
}

const among = (members: readonly Member[], ids: readonly string[] = []) => members.filter(({ id }) => ids.includes(id))
const idsOf = (members: readonly Member[]) => members.map(({ id }) => id)
const differs = ({ agrees, isDisputed }: Member) => agrees === false || isDisputed === true

/** Returns undefined if no disagreement is known. */
export function disagreementOf(
  cluster: Cluster,
  reported: readonly Member[],
  testimony: Testimony = {},
): Disagreement | undefined {
  const refusing = among(reported, testimony.refusing)
  // A member that refuses to start takes part in no comparison, so a hash that it agrees with is from before.
  const isStale = refusing.some(({ hash }) => hash?.agrees === true) && !reported.some(differs)
  const members = reported.map((one) => (isStale ? { ...one, hash: null } : one))
  const marked = among(members, testimony.damaged).filter(({ healthy }) => healthy)
  const facts = [
    ...members.filter(differs).map((one) => `${namesOf([one])}: ${one.difference ?? 'Its data differs'}.`),
    ...refusing.map(({ name }) => `${name} refuses to start, because its hash differs from that of a peer.`),
    ...(cluster.alarms.some(({ type }) => type === 'CORRUPT')
      ? ['etcd raised the CORRUPT alarm. It compares with the leader, so it can name the wrong member.']
      : []),
    ...(marked.length > 0 && cluster.quorum.state === 'available' ? [`You marked ${namesOf(marked)} as damaged.`] : []),
  ]
  if (facts.length === 0) return undefined
  const doubts = doubtsAboutMajority(members, testimony)
  const { decidedBy, trusted, wrong } =
    byVouching(members, testimony) ??
    (doubts.length === 0 && !cluster.quorum.isPartial ? byMajority(members, testimony) : null) ??
    byElimination(members, testimony) ??
    undecided(members, testimony, doubts)
  return {
    facts: [...facts, ...doubts],
    decidedBy,
    trustedIds: idsOf(trusted),
    wrongIds: idsOf(wrong),
    refusingIds: idsOf(refusing),
    overrulesHistory: decidedBy === 'operator' && among(trusted, testimony.intact).length > 0,
  }
}

function doubtsAboutMajority(members: readonly Member[], { hasOtherHistory }: Testimony): string[] {
  return [
    ...(members.some(({ hash }) => hash?.dispute === 'majority-changed')
      ? ['The majority no longer has the hash that was recorded for an earlier revision, so its data has changed.']
      : []),
    ...(hasOtherHistory && members.some(differs) ? ['The recorded history differs from that of the majority.'] : []),
  ]
}

/** Null if nothing shows it. Equal revisions can hide different values, so only hashes show that the data is the same. */
function haveSameData(a: Member, b: Member): boolean | null {
  if (a === b) return true
  const outvotes = (one: Member, other: Member) => one.agrees && one.latencyMs !== null && other.agrees === false
  if (outvotes(a, b) || outvotes(b, a)) return false
  if (a.hash === null || b.hash === null) return null
  if (a.hash.revision !== b.hash.revision || a.hash.compactRevision !== b.hash.compactRevision) return null
  if (a.hash.value !== b.hash.value) return false
  // The hashes cover only the revisions that both have.
  const differsLater = (one: Member) => differs(one) && one.hash?.agrees === true
  return differsLater(a) || differsLater(b) ? null : true
}

/** The operator has named members with the right data. Those that are known to differ from each other decide nothing. */
function byVouching(members: readonly Member[], { intact, damaged = [] }: Testimony): Decision | null {
  const vouched = among(members, intact)
  if (vouched.length === 0) return null
  const wrong = members.filter((one) => vouched.some((other) => haveSameData(one, other) === false))
  if (wrong.some((one) => vouched.includes(one))) return { decidedBy: null, trusted: [], wrong: [] }
  const trusted = members.filter(
    (one) => !damaged.includes(one.id) && !wrong.includes(one) && vouched.some((other) => haveSameData(one, other)),
  )
  return { decidedBy: 'operator', trusted, wrong }
}

/** A majority that agrees decides only against someone. With nothing but an alarm, its hashes can be from before. */
function byMajority(members: readonly Member[], { refusing = [], damaged = [] }: Testimony): Decision | null {
  const voters = members.filter(({ isLearner }) => !isLearner)
  const trusted = voters.filter((one) => one.hash?.agrees === true && !differs(one) && !damaged.includes(one.id))
  const wrong = members.filter(({ agrees }) => agrees === false)
  const isContested = wrong.length + refusing.length + damaged.length > 0
  return isContested && trusted.length >= quorumSize(voters.length) ? { decidedBy: 'majority', trusted, wrong } : null
}

/** The operator has named the members with the wrong data, and no difference is known among the others. */
function byElimination(members: readonly Member[], { damaged = [], gone = [] }: Testimony): Decision | null {
  const left = members.filter(
    (one) => !one.isLearner && ![...damaged, ...gone].includes(one.id) && (one.latencyMs !== null || differs(one)),
  )
  const isSettled = left.every((a) => left.every((b) => haveSameData(a, b) ?? !(differs(a) || differs(b))))
  return damaged.length > 0 && left.length > 0 && isSettled ? { decidedBy: 'operator', trusted: left, wrong: [] } : null
}

/** A member that was outvoted before it stopped stays so, although that majority no longer responds. */
function undecided(members: readonly Member[], { damaged = [] }: Testimony, doubts: readonly string[]): Decision {
  const isChallenged = damaged.length + doubts.length > 0
  const wrong = members.filter(
    ({ hash, isDisputed }) => !isChallenged && hash?.agrees === false && isDisputed === false,
  )
  return { decidedBy: null, trusted: [], wrong }
}

/** Says how far the hashes back the assumption that the running members have the same data. Null if they do. */
export function uncomparedHashes(cluster: Cluster, members: readonly Member[]): string | null {
  const running = members.filter(({ latencyMs, isLearner }) => latencyMs !== null && !isLearner)
  const missing = running.filter(({ hash }) => hash?.agrees !== true)
  if (members.length === 1 || (running.length > 0 && missing.length === 0)) return null
  if (running.length === 0 && members.some(({ hash }) => hash?.agrees === true)) return null
  const whose =
    missing.length === running.length ? "The members' hashes" : `The hashes of ${namesOf(missing)} and the others`
  const why =
    cluster.source === 'apiserver'
      ? 'That needs a direct connection to etcd.'
      : "That needs etcd's root role, and responses from a majority."
  return `${whose} were not compared, so a member with different data would go unnoticed. ${why}`
}
