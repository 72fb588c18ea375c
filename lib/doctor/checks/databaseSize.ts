import { quotaLevel } from '../../core/cluster/limits'
import { defragmentWarning } from '../../format/defragmentWarning'
import { formatBytes, formatShare } from '../../format/units'
import { type Check, etcdDocs, failed, lackOfMetrics, passed, passedIfSeen, unknown, warning } from '../check'
import type { Facts } from '../facts'

export const databaseSize: Check = {
  id: 'database-size',
  topic: 'Storage',
  title: 'Database size',
  why: 'When one database reaches its quota, the whole cluster rejects writes.',
  source: `${etcdDocs}/op-guide/maintenance/#space-quota`,
  worksWithoutMembers: true,
  run(facts) {
    const ofMembers = facts.members.flatMap(({ name, dbSizeBytes, quotaBytes }) =>
      dbSizeBytes === undefined || !quotaBytes ? [] : { of: ` on ${name}`, dbSizeBytes, quotaBytes },
    )
    const storage = ofMembers.length === 0 ? facts.storage : undefined
    const sizes = storage ? [{ ...storage, of: '', quotaBytes: storage.quotaBytes ?? -1 }] : ofMembers
    const [fullest] = sizes.sort((a, b) => b.dbSizeBytes / b.quotaBytes - a.dbSizeBytes / a.quotaBytes)
    if (fullest === undefined) return unknown(lackOfMetrics(facts))
    const { of, dbSizeBytes, quotaBytes } = fullest
    const size = `The database${of} has ${formatBytes(dbSizeBytes)}`
    if (quotaBytes < 0) return unknown(storage ? `${size}, but its quota is not known.` : `${size} and no quota.`)
    const share = dbSizeBytes / quotaBytes
    const measured = `${size}, which is ${formatShare(share)} of ${quotaName(storage)} of ${formatBytes(quotaBytes)}.`
    const level = quotaLevel(share, storage?.quotaGuessed)
    if (level !== 'neutral')
      return (level === 'critical' ? failed : warning)(
        [measured],
        `Delete data that is not needed. Then compact the history, and defragment one member at a time. ${defragmentWarning(facts.members.map(({ version }) => version)) ?? ''}`.trim(),
        'If the data is needed, raise `--quota-backend-bytes` on every member.',
      )
    if (storage) return passed(measured)
    return passedIfSeen(facts, (one) => !!one.dbSizeBytes && !!one.quotaBytes, lackOfMetrics(facts), measured)
  },
}

function quotaName(storage: Facts['storage']): string {
  if (storage?.quotaGuessed) return 'a guessed quota'
  return storage?.quotaAssumed ? "the provider's limit" : 'the quota'
}
