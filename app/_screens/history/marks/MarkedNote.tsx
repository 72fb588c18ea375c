import type { QueryParams } from '@/app/_client/api'
import { showLine } from '@/app/_client/keyName'
import type { Cluster } from '@/lib/contract'
import { prefixesLeftOut, screenHref } from '@/lib/contract/plain'

interface MarkedNoteProps {
  readonly clusters: readonly (Cluster | undefined)[]
  readonly params: QueryParams<'changes'>
  readonly onShow: () => void
}

/** Names the marked prefixes that the list leaves out. */
export function MarkedNote({ clusters, params, onShow }: MarkedNoteProps) {
  const marked = [...new Set(clusters.flatMap((cluster) => cluster?.notConfiguration ?? []))]
  const prefixes = prefixesLeftOut(marked, params)
  if (prefixes.length === 0) return null
  const canShow = prefixesLeftOut(marked, { ...params, significance: [] }).length === 0
  return (
    <p className="mid text-xs wrap-anywhere">
      Marked as not configuration, and hidden: <span className="mono">{prefixes.map(showLine).join(', ')}</span>{' '}
      {canShow && (
        <button type="button" className="link" onClick={onShow}>
          Show
        </button>
      )}{' '}
      {clusters.length === 1 && clusters[0] && (
        <a className="link" href={screenHref(clusters[0].name, 'settings', {})}>
          Manage marks
        </a>
      )}
    </p>
  )
}
