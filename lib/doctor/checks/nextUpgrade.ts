import { compareVersions, minorVersion } from '../../core/cluster/serverVersion'
import {
  byValue,
  type Check,
  etcdDocs,
  hiddenSettings,
  lackOfMetrics,
  lackOfSettings,
  namesOf,
  passedIfSeen,
  startedOf,
  unknown,
  warning,
} from '../check'
import type { MemberFacts } from '../facts'
import { flagOfVariable } from '../settings'

interface Upgrade {
  readonly from: string
  readonly to: string
  readonly minimum: string
  readonly removedFlags: RegExp | null
  /** The version has no release and no upgrade guide yet. The flags are those whose removal etcd has announced. */
  readonly isAnnounced?: boolean
}

/** The requirements in etcd's upgrade guides, by the minor version that a cluster runs. */
const upgrades: readonly Upgrade[] = [
  { from: '3.4', to: '3.5', minimum: '3.4.0', removedFlags: null },
  { from: '3.5', to: '3.6', minimum: '3.5.32', removedFlags: /^(enable-v2$|experimental-enable-v2v3$|proxy(-|$))/ },
  { from: '3.6', to: '3.7', minimum: '3.6.11', removedFlags: /^(experimental-|discovery(-proxy)?$)/ },
  { from: '3.7', to: '3.8', minimum: '3.7.0', removedFlags: /^(max-snapshots|v2-deprecation)$/, isAnnounced: true },
]

const v2Advice =
  'If --enable-v2 was ever set, run `etcdutl check v2store --data-dir DIR` on each member, because v2 data stops 3.6. Use etcdutl 3.5.32 or later, which also reads the WAL.'

function removedSettings({ to, removedFlags, isAnnounced }: Upgrade, members: readonly MemberFacts[]) {
  const isRemoved = (flag: string) => removedFlags?.test(flag) === true
  const uses = (read: (member: MemberFacts) => readonly string[] | undefined) =>
    [...new Set(members.flatMap((one) => read(one) ?? []))].map((name) => ({
      name,
      on: namesOf(members.filter((one) => read(one)?.includes(name))),
    }))
  const [removes, ignores] = isAnnounced
    ? ['is expected to remove', 'is expected to ignore']
    : ['has removed', 'will ignore']
  // etcd refuses to start with an unknown flag, but starts with an unknown variable or key.
  const details = [
    ...uses(({ flags }) => flags?.filter(isRemoved)).map(
      ({ name, on }) => `${to} ${removes} --${name}, which is set on ${on}.`,
    ),
    ...uses(({ variables }) => variables?.filter((name) => isRemoved(flagOfVariable(name)))).map(
      ({ name, on }) => `${to} ${ignores} ${name}, which is set on ${on}.`,
    ),
    ...uses(({ keys }) => keys?.filter(isRemoved)).map(
      ({ name, on }) => `${to} ${ignores} ${name}, which is set in the configuration file of ${on}.`,
    ),
  ]
  const advice = isAnnounced
    ? `Remove these settings before an upgrade to ${to}.`
    : `Replace these settings as the upgrade guide of ${to} describes.`
  return { details, fix: details.length > 0 ? [advice] : [] }
}

export const nextUpgrade: Check = {
  id: 'next-upgrade',
  topic: 'Versions',
  title: 'Next minor version',
  why: 'This matters only for an upgrade. etcd refuses to start with a flag that it has removed, and earlier patch releases can break a rolling upgrade.',
  source: `${etcdDocs}/upgrades/upgrading-etcd/`,
  reliesOnReleases: true,
  run(facts) {
    const [oldest] = facts.members.flatMap(({ version }) => version ?? []).sort(compareVersions)
    if (oldest === undefined) {
      // A configuration does not show the version, but a removed setting matters for whichever upgrade is still ahead.
      const found = upgrades.map((one) => removedSettings(one, facts.members))
      const details = found.flatMap((one) => one.details)
      return details.length > 0 ? warning(details, ...found.flatMap(({ fix }) => fix)) : unknown(lackOfMetrics(facts))
    }
    const upgrade = upgrades.find(({ from }) => from === minorVersion(oldest))
    if (upgrade === undefined) return unknown(`The requirements for an upgrade from ${oldest} are not known.`)
    const { from, to, minimum, removedFlags, isAnnounced } = upgrade
    const members = startedOf(facts).filter(({ version }) => version === undefined || minorVersion(version) === from)
    const outdated = byValue(members, ({ version }) =>
      version !== undefined && compareVersions(version, minimum) < 0 ? version : undefined,
    )
    const removed = removedSettings(upgrade, members)
    const details = [
      ...outdated.map(
        ({ value, members: on }) =>
          `An upgrade to ${to} needs ${minimum} or later, but ${value} runs on ${namesOf(on)}.`,
      ),
      ...removed.details,
    ]
    if (details.length > 0)
      return warning(
        [...details, ...hiddenSettings(facts)],
        ...(outdated.length > 0 ? [`Before the upgrade, update every member to ${minimum} or later.`] : []),
        ...removed.fix,
        ...(to === '3.6' ? [v2Advice] : []),
      )
    if (removedFlags === null) return unknown(`It is not known whether ${to} accepts the flags of ${from}.`)
    const isSeen = ({ version, flags, variables }: MemberFacts) => [version, flags, variables].every(Boolean)
    const outcome = passedIfSeen(
      facts,
      isSeen,
      lackOfSettings(facts),
      isAnnounced
        ? `No member has a setting that ${to} is expected to remove. Read the upgrade guide of ${to} for its final requirements.`
        : `No version or setting blocks an upgrade to ${to}.`,
    )
    // The v2 data is not visible, so even members without an obstacle need this advice.
    const isUnblocked = startedOf(facts).every((member) => isSeen(member) || member.version === undefined)
    return isUnblocked && to === '3.6' ? unknown(`${outcome.details[0]} ${v2Advice}`) : outcome
  },
}
