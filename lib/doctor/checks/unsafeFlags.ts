import { type Check, etcdDocs, failed, hiddenSettings, lackOfSettings, namesOf, passedIfSeen } from '../check'

const flags = [
  {
    name: 'force-new-cluster',
    effect: 'At its next start, such a member drops all others and forms a cluster of its own.',
    fix: 'Remove `--force-new-cluster` from the configuration before the member restarts. The flag acts only at a start.',
  },
  {
    name: 'unsafe-no-fsync',
    effect: 'A power failure loses writes that were confirmed.',
    fix: 'Remove `--unsafe-no-fsync`, and restart one member at a time.',
  },
]

export const unsafeFlags: Check = {
  id: 'unsafe-flags',
  topic: 'Settings',
  title: 'Unsafe flags',
  why: 'These flags are meant for one recovery or for tests. They do no visible harm until the next restart or power failure.',
  source: `${etcdDocs}/op-guide/configuration/#unsafe-features`,
  run(facts) {
    const set = flags
      .map((flag) => ({ ...flag, on: facts.members.filter(({ settings }) => settings?.[flag.name] === 'true') }))
      .filter(({ on }) => on.length > 0)
    if (set.length > 0)
      return failed(
        [
          ...set.map(({ name, on, effect }) => `--${name} was set at the last start of ${namesOf(on)}. ${effect}`),
          ...hiddenSettings(facts),
        ],
        ...set.map(({ fix }) => fix),
      )
    return passedIfSeen(
      facts,
      ({ settings = {} }) => flags.every(({ name }) => name in settings),
      lackOfSettings(facts),
      'No member has --force-new-cluster or --unsafe-no-fsync.',
    )
  },
}
