import { authEditText } from '@/lib/format/authEdit'
import { forMessage } from '@/lib/kubernetes/redact/forMessage'
import type { RecordedState } from './state'

/** At most this many changes are read and counted. */
const maxChanges = 10_000
const maxNamed = 5
const unseenText = 'possibly, by a grant that was undone before it could be read'

/**
 * The changes of etcd's users and roles that widen access. The window counts from when they were found, so that those
 * made during a stop alert too. Each read has its own series, so that an open alert does not hide a further grant.
 */
export const etcdAccessWidened: RecordedState = {
  kind: 'record',
  follows: 'members',
  metrics: () => ({}),
  async read(reader, cluster, { fromMs, toMs, windowMs, isNow }) {
    const range = { fromMs: fromMs - windowMs, toMs: isNow ? Number.MAX_SAFE_INTEGER : toMs }
    const rows = await reader.authChanges(cluster, { ...range, limit: maxChanges, onlyWidening: true })
    const reads = [...Map.groupBy(rows, (row) => row.toMs)].map(([foundMs, changes]) => {
      // Full access comes first, because the list can be cut.
      const isFull = ({ edit }: (typeof rows)[number]) =>
        'role' in edit ? edit.role === 'root' : edit.kind === 'auth-disabled'
      const named = changes.toReversed().sort((a, b) => Number(isFull(b)) - Number(isFull(a)))
      const texts = named
        .slice(0, maxNamed)
        .map(({ edit }) => (edit.kind === 'unseen' ? unseenText : forMessage('grant', authEditText(edit))))
      const summary = [...texts, ...(changes.length > maxNamed ? [`${changes.length - maxNamed} more`] : [])].join('; ')
      const labels = { auth_change: String(changes[0]?.id) }
      return { foundMs, series: { labels, value: changes.length, details: { summary } } }
    })
    return ({ nowMs }) =>
      reads.flatMap(({ foundMs, series }) => (foundMs > nowMs - windowMs && (isNow || foundMs <= nowMs) ? series : []))
  },
}
