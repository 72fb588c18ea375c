import { isClusterProblem } from '../../contract'
import { unreadableRemedies, unreadableSentences, unreadableSummary } from '../../format/unreadable'
import { type Check, failed, passed, unknown, warning } from '../check'

export const readableResources: Check = {
  id: 'readable-resources',
  topic: 'Storage',
  title: 'Readable resources',
  why: 'One object that the API server cannot read breaks every list of its resource. Controllers, backups and garbage collection then stall.',
  source: 'https://kubernetes.io/docs/tasks/administer-cluster/encrypt-data/',
  worksWithoutMembers: true,
  run({ origin, unreadable }) {
    if (unreadable === undefined) return origin === 'apiserver' ? unknown('The resources were not listed.') : null
    const problems = unreadable.filter(isClusterProblem)
    const limits = unreadableSummary(
      unreadable.filter((one) => !isClusterProblem(one)),
      'Not examined',
    )
    const notes = limits === null ? [] : [`${limits}.`]
    const isUnexamined = unreadable.some(({ reason }) => reason === 'forbidden' || reason === 'undiscovered')
    if (problems.length === 0 && isUnexamined) return unknown(`${limits}.`)
    if (problems.length === 0) return passed('The API server can read every resource that was examined.', ...notes)
    const isBroken = problems.some(({ reason }) => ['decryption', 'decoding', 'conversion'].includes(reason))
    return (isBroken ? failed : warning)([...unreadableSentences(problems), ...notes], ...unreadableRemedies(problems))
  },
}
