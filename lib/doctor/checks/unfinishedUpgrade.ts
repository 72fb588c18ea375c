import { compareVersions, minorVersion } from '../../core/cluster/serverVersion'
import { byValue, type Check, etcdDocs, lackOfMetrics, namesOf, passedIfSeen, warning } from '../check'

export const unfinishedUpgrade: Check = {
  id: 'unfinished-upgrade',
  topic: 'Versions',
  title: 'Equal versions',
  why: 'The cluster works at its lowest version, and keeps the bugs of that version. etcd supports mixed versions only during an upgrade.',
  source: `${etcdDocs}/upgrades/upgrading-etcd/`,
  run(facts) {
    const versions = byValue(facts.members, ({ version }) => version).sort((a, b) => compareVersions(b.value, a.value))
    const [newest, ...older] = versions
    if (newest !== undefined && older.length > 0)
      return warning(
        versions.map(({ value, members }) => `etcd ${value} runs on ${namesOf(members)}.`),
        ...(older.some(({ value }) => minorVersion(value) !== minorVersion(newest.value))
          ? ['First resolve what the check of the next minor version reports.']
          : []),
        `Update ${namesOf(older.flatMap(({ members }) => members))} to ${newest.value}, one at a time.`,
      )
    const held = facts.members.find(
      ({ version, clusterVersion }) =>
        version && clusterVersion && compareVersions(clusterVersion, minorVersion(version)) < 0,
    )
    if (held !== undefined)
      return warning(
        [`${held.name} runs etcd ${held.version}, but the cluster still works at version ${held.clusterVersion}.`],
        'Look for a member that is down or runs the old version, and for a downgrade that was enabled.',
      )
    const details = `Every member runs etcd ${newest?.value}.`
    return passedIfSeen(facts, ({ version }) => version !== undefined, lackOfMetrics(facts), details)
  },
}
