import { Time } from '@/app/_ui/Figures'
import type { ChangeLog } from './mergePages'

export function SearchLimitNote({ log }: { log: ChangeLog | undefined }) {
  if (log?.valuesSearchedUntil === undefined) return null
  return (
    <p className="mid" role="status">
      Before <Time value={log.valuesSearchedUntil} as="moment" />, only authors, keys and summaries were searched. To
      search older fields and lines, add a filter, choose an earlier range or export the cluster’s result.
    </p>
  )
}
