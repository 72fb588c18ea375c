import { reviewDate } from '../../core/cluster/etcdReleases'
import { compareVersions } from '../../core/cluster/serverVersion'
import { byValue, type Check, etcdDocs, lackOfMetrics, namesOf, passedIfSeen, warning } from '../check'
import { oldestSupported } from '../knownBugs'

export const endOfLife: Check = {
  id: 'end-of-life',
  topic: 'Versions',
  title: 'End of life',
  why: 'Bugs and vulnerabilities in a minor version are no longer fixed after its last release.',
  source: `${etcdDocs}/op-guide/versioning/`,
  reliesOnReleases: true,
  run(facts) {
    const ended = byValue(facts.members, ({ version }) => version).filter(
      ({ value }) => compareVersions(value, oldestSupported) < 0,
    )
    if (ended.length > 0)
      return warning(
        ended.map(({ value, members }) => `etcd ${value} on ${namesOf(members)} is no longer supported.`),
        'Upgrade one minor version at a time, each time to its latest patch release.',
      )
    const details = `This minor version still got fixes as of ${reviewDate}.`
    return passedIfSeen(facts, ({ version }) => version !== undefined, lackOfMetrics(facts), details)
  },
}
