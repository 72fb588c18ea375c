import { quorumSize } from '../../contract'
import { compareValues } from '../../core/text/compareValues'
import type { Candidate, Situation } from './situation'

/** Decides which members can vote, which have data, and which form the new cluster. */

const isIntact = ({ state }: Candidate) => state !== 'damaged' && state !== 'gone'
/** It runs, but not with the data of this cluster. */
const isStray = ({ origin, isRunning }: Candidate) => origin !== undefined && isRunning === true
const hasStarted = ({ name }: Candidate) => name !== ''
const hasHost = (one: Candidate) => hasStarted(one) && (one.state !== 'gone' || one.isMoved === true)

/**
 * A member that was added and never started has no data, but starting it restores the quorum too. A peer URL can be
 * changed only with a quorum.
 */
export const canVote = (one: Candidate) => isIntact(one) && !isStray(one) && !one.isLearner && !one.isMoved

const votersOf = ({ members }: Situation) => members.filter(({ isLearner }) => !isLearner)

export const majorityOf = (situation: Situation) => quorumSize(votersOf(situation).length)

export const hostsOf = ({ members }: Situation) => members.filter(hasHost)

/** The operator has said whose data is right, and the data of this member is not known to be the same. */
const isOverruled = ({ id }: Candidate, { disagreement }: Situation) =>
  disagreement?.overrulesHistory === true && !disagreement.trustedIds.includes(id ?? '')

/** The members that may have usable data, learners included. The newest report comes first. */
export const survivorsOf = (situation: Situation) =>
  situation.members
    .filter((one) => isIntact(one) && one.origin === undefined && hasStarted(one) && !isOverruled(one, situation))
    .sort(
      (a, b) =>
        compareValues(BigInt(a.lastKnown?.raftIndex ?? 0), BigInt(b.lastKnown?.raftIndex ?? 0), true) ||
        Number(b.state === 'responding') - Number(a.state === 'responding'),
    )

/** A restore makes every listed member a voter, so a learner joins only in place of a voter that is missing. */
export function newMembersOf(situation: Situation): Candidate[] {
  const hosts = hostsOf(situation)
  const missing = votersOf(situation).filter((one) => !hasHost(one)).length
  const promoted = hosts.filter(({ isLearner }) => isLearner).slice(0, missing)
  return hosts.filter((one) => !one.isLearner || promoted.includes(one))
}

/** Whether a backup may come from the member. Undefined if nothing casts doubt on its data. */
export function hasTrustedData({ members, disagreement }: Situation, id: string): boolean | undefined {
  const isUnfit = members.some((one) => one.id === id && (one.origin !== undefined || !isIntact(one)))
  return isUnfit ? false : disagreement?.trustedIds.includes(id)
}

export const canRebuild = (situation: Situation) => situation.distribution.canRebuild?.(situation) ?? true
