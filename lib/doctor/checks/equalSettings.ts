import { listText } from '../../core/text/listText'
import { formatBytes } from '../../format/units'
import {
  byValue,
  type Check,
  etcdDocs,
  lackOfSettings,
  namesOf,
  passedIfSeen,
  startedOf,
  unknown,
  warning,
} from '../check'
import type { MemberFacts } from '../facts'
import { comparedSetting } from '../settings'

const settingsOf = ({ settings, quotaBytes }: MemberFacts): Readonly<Record<string, string | undefined>> => ({
  ...settings,
  'quota-backend-bytes': quotaBytes ? (quotaBytes < 0 ? 'disabled' : formatBytes(quotaBytes)) : undefined,
})

export const equalSettings: Check = {
  id: 'equal-settings',
  topic: 'Settings',
  title: 'Equal settings',
  why: 'The cluster behaves differently after each leader change. Unequal timing causes elections, and the smallest quota stops all writes.',
  source: `${etcdDocs}/tuning/#time-parameters`,
  run(facts) {
    const members = startedOf(facts)
    if (members.length === 1) return facts.isComplete ? null : unknown('Only one member is known.')
    // The check of the unsafe flags reports --force-new-cluster.
    const names = new Set(members.flatMap(({ settings = {} }) => Object.keys(settings)))
    const compared = [...names].filter((name) => comparedSetting.test(name) && name !== 'force-new-cluster')
    const details = ['quota-backend-bytes', ...compared].flatMap((name) => {
      const values = byValue(members, (member) => settingsOf(member)[name])
      const texts = values.map((one) => `${one.value} on ${namesOf(one.members)}`)
      return values.length > 1 ? `--${name} is ${texts.join(', but ')}.` : []
    })
    if (details.length > 0) return warning(details, 'Give every member the same value, and restart one at a time.')
    return passedIfSeen(
      facts,
      ({ settings }) => settings?.['election-timeout'] !== undefined && settings['max-request-bytes'] !== undefined,
      lackOfSettings(facts),
      `The members agree on ${listText(compared.map((name) => `--${name}`))}.`,
    )
  },
}
