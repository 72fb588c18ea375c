import { listedName } from '../../core/cluster/memberName'
import { byValue, type Check, etcdDocs, namesOf, passed, startedOf, warning } from '../check'

export const memberNames: Check = {
  id: 'member-names',
  topic: 'Members',
  title: 'Member names',
  why: 'etcd accepts a repeated name, but `--initial-cluster` then reads as one member with several URLs. A restore or an added member fails with it.',
  source: `${etcdDocs}/op-guide/clustering/`,
  run(facts) {
    const members = startedOf(facts)
    const repeated = byValue(members, ({ name, id }) => listedName(name, id)).filter((one) => one.members.length > 1)
    if (repeated.length > 0)
      return warning(
        repeated.map(({ value, members }) => `${members.length} members have the name ${value}: ${namesOf(members)}.`),
        'Give each member its own `--name`, and restart one member at a time. If it has no `--data-dir`, set that to its present directory first, because the default is named after the member.',
      )
    if (members.length === 1 && facts.isComplete) return null
    // Without the member list, members are named after their Pods, addresses or files.
    return members.every(({ peerUrls }) => peerUrls.length > 0) && facts.origin !== 'apiserver'
      ? passed('Each member has its own name.')
      : null
  },
}
