import { formatBytes } from '../../format/units'
import { byValue, type Check, etcdDocs, lackOfMetrics, namesOf, passedIfSeen, warning } from '../check'

const maxQuotaBytes = 8 * 1024 ** 3

export const quota: Check = {
  id: 'quota',
  topic: 'Settings',
  title: 'Size of the quota',
  why: 'A database above 8 GiB needs that much memory, and takes long to defragment, restore and send to a new member.',
  source: `${etcdDocs}/dev-guide/limit/#storage-size-limit`,
  run(facts) {
    const excessive = byValue(facts.members, ({ quotaBytes = 0 }) =>
      quotaBytes < 0 ? 'disabled' : quotaBytes > maxQuotaBytes ? formatBytes(quotaBytes) : undefined,
    )
    if (excessive.length > 0)
      return warning(
        excessive.map(({ value, members }) => `The quota is ${value} on ${namesOf(members)}.`),
        `If the database is well below 8 GiB, set \`--quota-backend-bytes=${maxQuotaBytes}\`. Otherwise, test how long a restore takes.`,
      )
    const isSeen = ({ quotaBytes }: { quotaBytes?: number | undefined }) => quotaBytes !== undefined
    return passedIfSeen(facts, isSeen, lackOfMetrics(facts), 'No quota is above 8 GiB.')
  },
}
