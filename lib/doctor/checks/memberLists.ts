import { listText } from '../../core/text/listText'
import { byValue, type Check, etcdDocs, failed, namesOf, passed, passedExcept, startedOf, unknown } from '../check'

export const memberLists: Check = {
  id: 'member-lists',
  topic: 'Members',
  title: 'Agreement on the member list',
  why: 'Members with different lists count different majorities. One of them is cut off, or they have formed separate clusters.',
  source: `${etcdDocs}/op-guide/runtime-reconf-design/`,
  run(facts) {
    const { foreign = [], origin } = facts
    // A learner does not serve the list.
    const voters = startedOf(facts).filter(({ isLearner }) => !isLearner)
    const lists = byValue(voters, ({ listed }) => listed && String(listed.map(({ id }) => id).sort()))
    const details = [
      ...foreign.map((endpoint) => `${endpoint} belongs to another cluster.`),
      ...(lists.length < 2 ? [] : lists).map(({ members }) => {
        const listed = members[0]?.listed?.map(({ id, name }) => (name ? `${name} (${id})` : id)) ?? []
        return `The list on ${namesOf(members)} has ${listText(listed)}.`
      }),
    ]
    if (details.length > 0)
      return failed(
        details,
        'Check that every endpoint belongs to this cluster, and that the members can reach each other.',
        'If a member still disagrees with the leader, remove it and add it again with an empty data directory.',
      )
    if (voters.length === 1 && facts.isComplete) return null
    const missing = voters.filter(({ listed }) => listed === undefined)
    if (missing.length === 0) return passed('Every voter has the same list.')
    if (missing.length < voters.length) return passedExcept(missing)
    return unknown(origin === 'etcd' ? 'The member list was not read.' : 'It needs a direct connection to etcd.')
  },
}
