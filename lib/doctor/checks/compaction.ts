import { goDurationMs } from '../../core/parse/goText'
import { dayMs, hourMs } from '../../core/time/lengths'
import { formatCount, formatSpan } from '../../format/units'
import { type Check, etcdDocs, lackOfMetrics, passed, startedOf, unknown, warning } from '../check'

/** A shorter history is harmless, and is normal between two compactions. */
const minRevisions = 1_000

export const compaction: Check = {
  id: 'compaction',
  topic: 'Storage',
  title: 'Compaction',
  why: 'etcd keeps every old value until it is compacted. Without compaction, the database grows until it reaches the quota.',
  source: `${etcdDocs}/op-guide/maintenance/#auto-compaction`,
  run(facts) {
    const { isKubernetes, nowMs } = facts
    if (facts.compaction === undefined) return unknown(lackOfMetrics(facts))
    const { revision, compactRevision, idleSinceMs } = facts.compaction
    const retentions = startedOf(facts).map(({ settings }) => settings?.['auto-compaction-retention'])
    const isAutomatic = retentions.some((one) => one !== undefined && one !== '0')
    const keptRevisions = Math.max(
      0,
      ...retentions.map((one) => (one?.endsWith('revisions') ? Number.parseInt(one, 10) : 0)),
    )
    // An API server compacts every five minutes. A member waits for one retention period after it becomes the leader.
    const usualMs = isKubernetes ? hourMs : dayMs + Math.max(0, ...retentions.map((one) => goDurationMs(one) ?? 0))
    const isLong = revision - compactRevision >= minRevisions + keptRevisions
    const idleMs = nowMs - (idleSinceMs ?? nowMs)
    const kept = `The history has ${formatCount(revision - compactRevision)} revisions.`
    const fix = isKubernetes
      ? 'Check that `--etcd-compaction-interval` of the API server is not 0, and look for compaction errors in its log.'
      : 'Unless a client needs older revisions, set `--auto-compaction-retention=1h` on every member.'
    if (isLong && idleMs > usualMs)
      return warning([`No compaction has run for at least ${formatSpan(idleMs)}. ${kept}`], fix)
    if (compactRevision > 0) {
      const isKnown = !isLong || idleSinceMs !== undefined
      return isKnown ? passed(kept) : unknown('The time of the last compaction is not known.')
    }
    if (isKubernetes || isAutomatic) return unknown(`No compaction has run yet, and none is overdue. ${kept}`)
    const isOff = retentions.every((one) => one === '0')
    if (!isLong && !isOff) return unknown('The cluster has too few revisions to show whether it is compacted.')
    return warning([`The cluster has never been compacted${isOff ? ', and auto compaction is off' : ''}. ${kept}`], fix)
  },
}
