import { type Check, etcdDocs, failed, hiddenSettings, lackOfSettings, namesOf, passedIfSeen, warning } from '../check'

const flags = [
  {
    name: 'force-new-cluster',
    value: 'true',
    losesData: true,
    effect: 'At its next start, such a member drops all others and forms a cluster of its own.',
    fix: 'Remove `--force-new-cluster` from the configuration before the member restarts. The flag acts only at a start.',
  },
  {
    name: 'unsafe-no-fsync',
    value: 'true',
    losesData: true,
    effect: 'A power failure loses writes that were confirmed.',
    fix: 'Remove `--unsafe-no-fsync`, and restart one member at a time.',
  },
  {
    name: 'strict-reconfig-check',
    value: 'false',
    losesData: false,
    effect: 'Such a member accepts the addition or removal of a member even if that loses the quorum.',
    fix: 'Remove `strict-reconfig-check` from the configuration, and restart one member at a time.',
  },
]

const spelled = ({ name, value }: (typeof flags)[number]) => (value === 'true' ? `--${name}` : `--${name}=${value}`)

export const unsafeFlags: Check = {
  id: 'unsafe-flags',
  topic: 'Settings',
  title: 'Unsafe flags',
  why: 'These flags are meant for one recovery or for tests. They do no visible harm until the next restart, power failure or change of members.',
  source: `${etcdDocs}/op-guide/configuration/#unsafe-features`,
  run(facts) {
    const set = flags.flatMap((flag) => {
      const saved = facts.members.filter(({ savedSettings }) => savedSettings?.[flag.name] === flag.value)
      const started = facts.members.filter((one) => one.settings?.[flag.name] === flag.value && !saved.includes(one))
      const places = [
        ...(started.length > 0 ? [`was set at the last start of ${namesOf(started)}`] : []),
        ...(saved.length > 0 ? [`is set in the saved configuration of ${namesOf(saved)}`] : []),
      ]
      return places.length > 0 ? { ...flag, detail: `${spelled(flag)} ${places.join(', and ')}. ${flag.effect}` } : []
    })
    if (set.length > 0)
      return (set.some(({ losesData }) => losesData) ? failed : warning)(
        [...set.map(({ detail }) => detail), ...hiddenSettings(facts)],
        ...set.map(({ fix }) => fix),
      )
    return passedIfSeen(
      facts,
      ({ settings = {} }) => flags.every(({ name }) => name in settings),
      lackOfSettings(facts),
      'No member has --force-new-cluster, --unsafe-no-fsync or --strict-reconfig-check=false.',
    )
  },
}
