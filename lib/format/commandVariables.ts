import { type Cluster, etcdInputs, type Member, outdatedParts } from '../contract/plain'
import { clientUrl, isReachedLocally, sharesUrl } from './etcdctl'
import { Shell, sh } from './shellQuote'

/** Advice that is stored or sent names members by variables. Only a reader's present state fills them (ADR 0091). */

const memberVariable = /"\$\{((MEMBER_URL|LEADER_URL|MEMBER_ID|NEW_LEADER_ID)(?:_IN_\w+)?):\?\}"/g
const sharedContextVariable = /"\$\{CONTEXT_OF_CLUSTER:\?\}"/

/** Says where to find the values of the variables that the advice has. */
export function withVariableHint(advice: string): string {
  const hints = [
    advice.search(memberVariable) >= 0 && '`etcdscope status --urls` lists the values.',
    sharedContextVariable.test(advice) && 'Set CONTEXT_OF_CLUSTER to your kubeconfig context.',
  ]
  return [advice, ...hints].filter(Boolean).join(' ')
}

export interface AdviceSubject {
  /** The members that have the problem. */
  readonly members: readonly string[]
  /** If set, the reader chooses the member. */
  readonly pausesMember?: boolean | undefined
}

/** Returns the command that sets the variables of the advice, or null if the present state gives none of their values. */
export function exportVariablesCommand(
  advice: string,
  subject: AdviceSubject,
  cluster: Cluster,
  members: readonly Member[],
): Shell | null {
  const isPresent = cluster.state !== 'archived' && outdatedParts(cluster.freshness, ...etcdInputs).length === 0
  if (!isPresent || cluster.quorum.state !== 'available') return null
  const urlOf = (member: Member | undefined) =>
    member === undefined || isReachedLocally(member, members) || sharesUrl(member, members)
      ? undefined
      : clientUrl(member)
  const leader = members.find(({ isLeader, healthy }) => isLeader && healthy)
  const follower = members.find(
    ({ name, healthy, degraded, isLeader, isLearner }) =>
      healthy && !degraded && !isLeader && !isLearner && !subject.members.includes(name),
  )
  // The leadership may have left the member with the problem. After churn, a member that is healthy now can be its cause.
  const needsMove = leader !== undefined && subject.members.includes(leader.name)
  const values: Readonly<Record<string, string | undefined>> = {
    MEMBER_URL: subject.pausesMember ? undefined : urlOf(follower ?? leader),
    LEADER_URL: urlOf(leader),
    NEW_LEADER_ID: needsMove ? follower?.id : undefined,
  }
  const known = new Map([...advice.matchAll(memberVariable)].map(([, name = '', kind = '']) => [name, values[kind]]))
  const assignments = [...known].flatMap(([name, value]) => (value ? sh`${new Shell(name)}=${value}` : []))
  // A value from earlier advice must not fill a variable that the reader has to choose now.
  const unknown = [...known].flatMap(([name, value]) => (value ? [] : name))
  return assignments.length === 0 ? null : sh`unset ETCDCTL_ENDPOINTS ${unknown}; export ${assignments}`
}

export const exportVariablesLabel = 'Set the variables from the present members'
