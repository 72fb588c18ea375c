import type { NotableKind } from '@/lib/store'
import { groupBy } from '../../../core/groupBy'
import type { RecordedState } from './state'

/** Counts each user's requests of one kind within the window. It has no series without an audit log. */
export const requestsOf = (kind: NotableKind): RecordedState => ({
  kind: 'record',
  changesWhenQuiet: true,
  metrics: () => ({}),
  async read(reader, cluster, { fromMs, toMs, windowMs }) {
    const range = { kind, fromMs: fromMs - windowMs, toMs: toMs + 1, limit: maxRequests, before: null }
    const found = await reader.notableRequests(cluster, range)
    return ({ nowMs }) => {
      const within = found.filter(({ atMs }) => atMs > nowMs - windowMs && atMs <= nowMs)
      return [...groupBy(within, ({ request }) => request.user || 'unknown')].map(([user, requests]) => {
        const [newest] = requests
        const { verb = '', resource = '', namespace = '', name = '' } = newest?.request ?? {}
        const last = [verb, resource, [namespace, name].filter((part) => part !== '').join('/')].join(' ').trim()
        return { labels: { user }, value: requests.length, details: { last } }
      })
    }
  },
})

/** At most this many requests are read and counted. The limit is far above any useful threshold. */
const maxRequests = 10_000
