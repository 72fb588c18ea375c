import { formatCount, plural } from '@/app/_client/format'
import { showLine } from '@/app/_client/keyName'
import { CopyButton } from '@/app/_ui/CopyButton'
import { Time } from '@/app/_ui/Figures'
import type { Change } from '@/lib/contract'
import { groupBy } from '@/lib/core/groupBy'
import { type ChangeEntry, countObjects, heartbeatLines, isOfNewKeys } from '@/lib/format/changeEntries'
import { prefixOfSeries } from '@/lib/format/keySeries'
import { isMinor, mostImportantFirst, versionsOfOperation } from '@/lib/format/operationOrder'
import { shortSummary } from '@/lib/format/shortSummary'
import { MarkFromRow } from '../marks/MarkFromRow'
import { objectNameParts } from '../objectNames'
import { SyncedAt } from './OperationParts'
import type { useFilledList } from './useReadPastNoise'

const MAX_NAMED = 3
const countedAs: Partial<Record<ChangeEntry['kind'], string>> = {
  rewrites: 'rewrites',
  'first-read': 'keys',
  events: 'writes',
}

const isHelmRecord = ({ resource, name }: Change) => resource === 'secrets' && name?.startsWith('sh.helm.release.')

const operationOf = ({ grouping }: Change) => grouping?.operation

/** Names an operation, or the objects of repeated rewrites. */
export function groupNameParts({ kind, change, changes }: ChangeEntry): ReturnType<typeof objectNameParts> {
  const namespaces = [...new Set(changes.flatMap(({ namespace }) => namespace ?? []))]
  const where = namespaces.length > 1 ? `${formatCount(namespaces.length)} namespaces` : (namespaces[0] ?? null)
  if (kind === 'first-read') return { kind: '', name: 'First read', where }
  if (isOfNewKeys({ kind, change, changes }))
    return { kind: null, name: `${showLine(prefixOfSeries(changes))}…`, where }
  if (kind === 'operation') return { kind: '', name: showLine(change.grouping?.operation?.title ?? ''), where }
  const [parts, others] = [objectNameParts(change), countObjects(changes) - 1]
  return others === 0 ? parts : { ...parts, name: `${parts.name} and ${formatCount(others)} more`, where }
}

/** An upgrade starts with its versions, because a narrow column shows only the first words. */
export function groupText({ kind, change, changes }: ChangeEntry, isMinimum = false): { head: string; detail: string } {
  const count = `${isMinimum ? 'At least ' : ''}${formatCount(changes.length)} ${countedAs[kind] ?? 'changes'}`
  if (kind === 'first-read') return { head: count, detail: ', as found when recording began' }
  if (isOfNewKeys({ kind, change, changes })) return newKeysText({ kind, change, changes }, isMinimum)
  if (kind !== 'operation') return { head: count, detail: `, newest: ${change.summary}` }
  if (operationOf(change)?.tool === 'drain') return { head: count, detail: `: ${drainText(changes)}` }
  const writes = mostImportantFirst(
    changes.filter((one) => !isHelmRecord(one)).reverse(),
    operationOf,
    (one) => one.resource,
  )
  const objects = [...groupBy(writes, (one) => one.key).values()].flatMap((own) => own.slice(0, 1))
  const titleOf = (one: Change) => [objectNameParts(one).kind, objectNameParts(one).name].filter(Boolean).join(' ')
  const [first] = objects
  if (first === undefined) return { head: count, detail: ' to Helm’s own records' }
  const versions = versionsOfOperation(writes.map(operationOf))
  if (writes.length === 1 && versions === undefined)
    return { head: count, detail: `: ${titleOf(first)}, ${first.summary}` }
  const major = objects.filter((one) => !isMinor(operationOf(one)))
  if (major.length === 0 && versions !== undefined && !isMinimum)
    return { head: versions, detail: `: only labels, annotations and hooks` }
  const named = (major.length > 0 ? major : objects).slice(0, MAX_NAMED).map((one) => {
    const lead = one === first && one.op === 'update' ? operationOf(one)?.lead : undefined
    if (lead === undefined) return titleOf(one)
    return versions === undefined ? `${titleOf(one)} (${lead})` : `${lead} (${titleOf(one)})`
  })
  const more = objects.length > named.length ? ` and ${plural(objects.length - named.length, 'other object')}` : ''
  const deletions = writes.filter((one) => one.op === 'delete' && !operationOf(one)?.isHook).length
  const deleted = deletions > 0 ? ` (${formatCount(deletions)} deleted)` : ''
  return {
    head: versions === undefined ? count : isMinimum ? `${count}, ${versions}` : versions,
    detail: `${deleted}: ${named.join(', ')}${more}`,
  }
}

function newKeysText({ kind, changes }: ChangeEntry, isMinimum: boolean) {
  const created = changes.filter(({ op }) => op === 'create').length
  const deleted = changes.length - created
  const first = created > 0 ? `${plural(created, 'key')} created` : `${plural(deleted, 'key')} deleted`
  const second = created > 0 && deleted > 0 ? `, ${formatCount(deleted)} deleted` : ''
  return { head: `${isMinimum ? 'At least ' : ''}${first}${second}`, detail: kind === 'series' ? ' by a program' : '' }
}

function drainText(changes: readonly Change[]): string {
  const evictions = changes.filter(({ resource }) => resource === 'pods')
  return `${evictions.length < changes.length ? 'cordoned, ' : ''}${plural(countObjects(evictions), 'Pod')} evicted`
}

export function GroupSummary({ entry, isMinimum }: { entry: ChangeEntry; isMinimum: boolean }) {
  const { head, detail } = groupText(entry, isMinimum)
  return (
    <span className="group-summary" title={head + detail}>
      {entry.kind === 'operation' && <SyncedAt changes={entry.changes} />}
      <b>{head}</b>
      <span className="mid">{shortSummary(detail)}</span>
    </span>
  )
}

/** Says what the folded writes have in common, and how to keep them for a shorter time. */
export function RewritesNote({ entry: { change, changes } }: { entry: ChangeEntry }) {
  const rewrite = change.grouping?.rewrite
  const lines = heartbeatLines({ change, changes })
  return (
    <div className="rewrites-note">
      <p>
        Since <Time value={(changes.at(-1) ?? change).at} as="moment" />, these writes{' '}
        {rewrite?.fields.length === 0 ? (
          'replaced the whole value'
        ) : (
          <>
            changed only <span className="mono">{rewrite?.fields.map(showLine).join(', ')}</span>
          </>
        )}
        . {rewrite?.heartbeat === 'named' && 'The heartbeats setting names them.'}
        {lines !== null &&
          'To keep later ones only as long as heartbeats, add these lines to the cluster in the configuration file.'}
      </p>
      <MarkFromRow entry={{ change, changes }} />
      {lines !== null && (
        <div>
          <pre>{lines}</pre>
          <CopyButton label="Copy lines" text={() => lines} />
        </div>
      )}
    </div>
  )
}

export function SeriesNote({ entry }: { entry: ChangeEntry }) {
  return (
    <div className="rewrites-note">
      <p>
        Since <Time value={(entry.changes.at(-1) ?? entry.change).at} as="moment" />, keys with similar names were
        created or deleted. Other writes under this prefix have their own rows.
      </p>
      <MarkFromRow entry={entry} />
    </div>
  )
}

export function ReadPastNoise({ state }: { state: ReturnType<typeof useFilledList> }) {
  if (!state.isStopped) return state.isReading ? <span>Loading older changes…</span> : null
  return (
    <span>
      {state.beyond.text === null
        ? `Only the newest ${formatCount(state.loaded)} changes are listed.`
        : `Before the newest ${formatCount(state.loaded)} changes, ${state.beyond.text} are not listed${state.beyond.hasMore ? ', and the others only in part' : ''}.`}{' '}
      <button type="button" className="link" onClick={state.readOn}>
        Load older changes
      </button>
    </span>
  )
}
