import type { SourceItem } from '../../apiserver'
import type { AppError } from '../../core/errors'
import type { SessionItem } from '../recording/recorder'
import type { ApiView } from './apiView'

export async function* sessionItems(
  items: AsyncIterable<SourceItem>,
  on: {
    readonly view: Pick<ApiView, 'reached'>
    readonly server: () => string | null
    /** Awaited before the items of a new connection are passed on. */
    readonly onOpen?: () => Promise<void>
    readonly onLost: (error: AppError) => void
    /** Called once all changes of a removed resource are stored. */
    readonly onRemoved: (name: string) => void
    readonly saveFrontiers: (frontiers: ReadonlyMap<string, bigint>) => Promise<void>
  },
): AsyncGenerator<SessionItem> {
  for await (const item of items) {
    if (item.kind === 'connection') {
      if (item.error !== null) on.onLost(item.error)
      else await on.onOpen?.()
      yield { ...item, endpoint: on.server() ?? 'apiserver', etcdClusterId: null }
    } else if (item.kind === 'frontiers') {
      const { frontiers, removed } = item
      const run = () => {
        for (const name of removed) on.onRemoved(name)
        return on.saveFrontiers(frontiers)
      }
      yield { kind: 'after', run, report: item.report }
    } else {
      if (item.kind === 'events' || item.kind === 'progress') on.view.reached(item.through)
      yield item
    }
  }
}
