import { showLine } from '@/app/_client/keyName'
import { urlStateParams } from '@/app/_client/urlState'
import type { Change } from '@/lib/contract'
import { objectHref, screenHref } from '@/lib/contract/plain'
import { type ChangeEntry, entriesOf, isNoiseEntry } from '@/lib/format/changeEntries'
import { helmReleaseOf } from '@/lib/format/helmRelease'
import { formatChangeId, operationHrefOf } from '../history/changeId'
import { objectNameParts } from '../history/objectNames'
import { separateConfiguration } from './recentConfigChanges'

/** Returns every edit and operation. Rewrites, series and the first read are not edits. `changes` must be sorted newest first. */
export const editsOf = (changes: readonly Change[]): ChangeEntry[] =>
  entriesOf(separateConfiguration(changes).configuration).filter(
    (entry) => !isNoiseEntry(entry) && entry.kind !== 'first-read',
  )

export function editNameParts(change: Change): ReturnType<typeof objectNameParts> {
  const release = helmReleaseOf(change)
  const parts = objectNameParts(change)
  return release === null ? parts : { ...parts, kind: 'Helm release', name: showLine(release.name) }
}

/** The page with the diff of an edit. */
export function editHref(cluster: string, entry: ChangeEntry): string {
  const { kind, change, changes } = entry
  if (kind === 'operation') return operationHrefOf(cluster, changes.at(-1) ?? change)
  return kind === 'change' ? objectHref(cluster, change, { to: change.revision }) : groupHref(cluster, entry)
}

/** Opens History with the group expanded. The range covers the group, because it can be older than the default one. */
function groupHref(cluster: string, { change, changes }: ChangeEntry): string {
  const secondOf = ({ at }: Change) => Math.floor(Date.parse(at) / 1000) * 1000
  const span = {
    kind: 'absolute',
    fromMs: secondOf(changes.at(-1) ?? change) - 60_000,
    toMs: secondOf(change) + 1000,
  } as const
  const { range } = urlStateParams({ range: span, zoom: null, axis: 'time', pausedAtMs: null })
  return screenHref(cluster, 'history', { at: formatChangeId(change, 0), range })
}
