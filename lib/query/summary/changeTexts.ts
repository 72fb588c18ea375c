import type { Change } from '../../contract'
import { printKey } from '../../core/text/printedKey'
import { authorOf } from '../../format/author'
import { helmReleaseOf } from '../../format/helmRelease'
import { kindLabelOfResource } from '../../format/kindLabel'
import { shortSummary } from '../../format/shortSummary'
import { formatCount } from '../../format/units'
import { messageSummaryOf } from '../../history/changes/messageSummaryOf'
import { forMessage } from '../../kubernetes/redact/forMessage'
import type { ChangeRow } from '../../store/store'
import type { Source } from './happening'

type Named = Pick<ChangeRow, 'key' | 'resource' | 'namespace' | 'name'>

export function objectTitle(row: Named): string {
  const { key, resource, namespace, name } = row
  if (resource === null || name === null) return printKey(key)
  const release = helmReleaseOf(row)
  const where = namespace === null ? '' : `${namespace}/`
  return release ? `Helm release ${where}${release.name}` : `${kindLabelOfResource(resource)} ${where}${name}`
}

/** Returns "Deployment shop/checkout and 2 more". */
export function objectsTitle(rows: readonly Named[], maxNamed = 1): string {
  const titles = [...new Set(rows.map(objectTitle))]
  const more = titles.length - maxNamed
  return `${titles.slice(0, maxNamed).join(', ')}${more > 0 ? ` and ${formatCount(more)} more` : ''}`
}

export async function summaryOf({ scope, cluster, withValues }: Source, row: ChangeRow): Promise<string> {
  const release = helmReleaseOf(row)
  if (release !== null) return `Helm revision ${release.version}`
  return shortSummary(withValues ? (row.summary ?? '') : await messageSummaryOf(scope.reader, cluster, row))
}

/** For a field manager or a reason, which their writer can choose freely. */
export const wordsOf = ({ withValues }: Source, text: string) => (withValues ? text : forMessage('words', text))

export const writerOf = (source: Source, { by, manager }: Pick<Change, 'by' | 'manager'>) =>
  by ? authorOf(by) : manager && wordsOf(source, manager)
