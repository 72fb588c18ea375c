import type { Facts, MemberFacts } from '../../doctor/facts'
import type { combineFacts } from './memberFacts'

type Joined = ReturnType<typeof combineFacts>

/** Returns the facts for the checks of `doctor`. `others` are endpoints and alarms that belong to no known member. */
export function fileFacts(all: Joined, others: Joined, nowMs: number): Facts {
  const current = all.filter(({ isRemoved }) => !isRemoved)
  const configuration = all
    .flatMap(({ events }) => events.filter(({ voters }) => voters !== undefined))
    .reduce<Joined[number]['events'][number] | undefined>(
      (last, one) => (last && last.atMs > one.atMs ? last : one),
      undefined,
    )
  const { voters = [], learners = [] } = configuration ?? {}
  const members = current.map((one): MemberFacts => {
    const { name, ids, clientUrls, peerUrls = [], version, dbSizeBytes, quotaBytes, start, problem } = one
    const id = ids.at(-1)
    return {
      ...start,
      id,
      name,
      clientUrls: [...new Set(clientUrls)],
      peerUrls,
      isLearner: one.isLearner ?? learners.includes(id ?? ''),
      isUnstarted: problem.includes('has not started'),
      problem: problem || undefined,
      version,
      dbSizeBytes,
      quotaBytes,
    }
  })
  const logged = [...voters, ...learners]
  const matchesLog = logged.length === members.length && members.every(({ id = '' }) => logged.includes(id))
  return {
    nowMs,
    origin: 'files',
    members,
    problems: others.flatMap(({ name, problem }) => (problem ? `${name} ${problem}.` : [])),
    notes: [],
    isComplete: matchesLog || current.every(({ isListed }) => isListed),
  }
}
