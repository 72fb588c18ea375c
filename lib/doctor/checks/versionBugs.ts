import { reviewDate } from '../../core/cluster/etcdReleases'
import { compareVersions, minorVersion, needsPatch } from '../../core/cluster/serverVersion'
import { plural } from '../../format/units'
import { byValue, type Check, distributionOf, failed, lackOfMetrics, namesOf, passedIfSeen, warning } from '../check'
import { knownBugs } from '../knownBugs'

const maxNamed = 3

export const versionBugs: Check = {
  id: 'known-bugs',
  topic: 'Versions',
  title: 'Known bugs',
  why: 'A patch release fixes them, and needs no change of the configuration.',
  source: 'https://github.com/etcd-io/etcd/tree/main/CHANGELOG',
  reliesOnReleases: true,
  run(facts) {
    const { name, bundlesEtcd } = distributionOf(facts)
    const affected = byValue(facts.members, ({ version }) => version).flatMap(({ value: version, members }) => {
      // A bug that only the next minor version fixes is no reason for a patch.
      const bugs = knownBugs(version).filter(
        (bug) => minorVersion(bug.fixedIn) === minorVersion(version) || needsPatch(version, bug),
      )
      const losing = bugs.filter(({ losesData }) => losesData).length
      const named = bugs.slice(0, bugs.length === maxNamed + 1 ? undefined : Math.max(maxNamed, losing))
      const total = knownBugs(version).length
      const fixable = total === bugs.length ? ' that a patch release fixes' : `. A patch release fixes ${bugs.length}`
      const details = [
        `etcd ${version} on ${namesOf(members)} has ${plural(total, 'known bug')}${fixable}${losing > 0 ? `, and ${losing} can lose data` : ''}.`,
        ...named.map(({ title, meaning, fixedIn }) => `${title}. ${meaning} Fixed in ${fixedIn}.`),
        ...(bugs.length > named.length
          ? [`${plural(bugs.length - named.length, 'less severe bug is', 'less severe bugs are')} not listed.`]
          : []),
      ]
      const fixedIn = bugs
        .map((bug) => bug.fixedIn)
        .sort(compareVersions)
        .at(-1)
      const fix = bundlesEtcd
        ? `Update ${name} on ${namesOf(members)} to a release that has etcd ${fixedIn} or later.`
        : `Update ${namesOf(members)} to ${fixedIn} or later, one at a time.`
      return bugs.length === 0 ? [] : { details, losing, fix }
    })
    if (affected.length > 0)
      return (affected.some(({ losing }) => losing > 0) ? failed : warning)(
        affected.flatMap(({ details }) => details),
        ...affected.map(({ fix }) => fix),
        ...(bundlesEtcd
          ? [`Also read the release notes of ${name}. etcd's version does not show a backported fix.`]
          : []),
      )
    const details = `No patch release fixes a known bug of this version, as of ${reviewDate}.`
    return passedIfSeen(facts, ({ version }) => version !== undefined, lackOfMetrics(facts), details)
  },
}
