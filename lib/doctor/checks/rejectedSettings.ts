import { type Check, etcdDocs, failed } from '../check'

export const rejectedSettings: Check = {
  id: 'rejected-settings',
  topic: 'Settings',
  title: 'Rejected settings',
  why: 'etcd exits at its start if it cannot read a setting. A member that still runs will not survive a restart.',
  source: `${etcdDocs}/op-guide/configuration/`,
  run({ members }) {
    const details = members.flatMap(({ name, startError, mistypedKeys = [] }) => [
      ...(startError ? [`The last logged start of ${name} failed: ${startError}`] : []),
      ...mistypedKeys.map(
        ({ key, expected }) => `etcd rejects the configuration file of ${name}, because ${key} must be ${expected}.`,
      ),
    ])
    // Only a start shows that etcd accepts all settings, so this check never passes.
    if (details.length === 0) return null
    return failed(
      details,
      'Correct the setting, and start etcd again. The data needs no repair.',
      'In a configuration file, text that looks like a number needs quotes, as in `auto-compaction-retention: "1000"`.',
    )
  },
}
