import { printed } from '../../format/recovery/step'
import { type Check, distributionOf, etcdDocs, failed, namesOf, passed, unknown, warning } from '../check'

const maxVoters = 7

export const voters: Check = {
  id: 'voters',
  topic: 'Members',
  title: 'Number of voters',
  why: 'Writes need a majority of the voters. An even number tolerates no more failures than one voter fewer, and each voter slows writes down.',
  source: `${etcdDocs}/faq/#why-an-odd-number-of-cluster-members`,
  run(facts) {
    const { members, isComplete, isFenced } = facts
    const { name, fencing } = distributionOf(facts)
    if (!isComplete) return unknown('The member list was not read.')
    const all = members.filter(({ isLearner }) => !isLearner)
    const count = all.length
    if (count === 1)
      return warning(
        [`${namesOf(all)} is the only voter, so the data exists on one disk.`],
        ...(fencing && isFenced
          ? printed([fencing.check])
          : ['Unless this is a test cluster, add two members, one at a time.']),
      )
    const measured = `The cluster has ${count} voters: ${namesOf(all)}.`
    if (count === 2 && isFenced) return passed(`${measured} With fencing, ${name} continues on one of them.`)
    if (count === 2 && fencing && isFenced === undefined)
      return warning(
        [`${measured} It stops if either fails, unless ${name} was installed on two nodes with fencing.`],
        `Check that \`${fencing.field}\` in ${fencing.resource.plural}.${fencing.resource.group} is ${fencing.value}, because etcdscope could not read it. Otherwise, add a third member.`,
      )
    if (count === 2)
      return failed([`${measured} It stops if either fails.`], 'Add a third member as a learner, and promote it.')
    if (count > maxVoters)
      return warning([`${measured} etcd recommends at most ${maxVoters}.`], 'Remove members until five are left.')
    if (count % 2 === 0)
      return warning(
        [`${measured} It tolerates no more failures than ${count - 1} voters would.`],
        'Remove or add one member.',
      )
    return passed(measured)
  },
}
