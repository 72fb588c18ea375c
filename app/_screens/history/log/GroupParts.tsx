import { formatCount } from '@/app/_client/format'
import { showLine } from '@/app/_client/keyName'
import { CopyButton } from '@/app/_ui/CopyButton'
import { Time } from '@/app/_ui/Figures'
import type { Change } from '@/lib/contract'
import { type ChangeEntry, countObjects, heartbeatLines } from '@/lib/format/changeEntries'
import { objectNameParts } from '../objectNames'
import type { useReadPastNoise } from './useReadPastNoise'

const MAX_NAMED = 3

const isHelmRecord = ({ resource, name }: Change) => resource === 'secrets' && name?.startsWith('sh.helm.release.')

/** Names an operation, or the objects of repeated rewrites. */
export function groupNameParts({ kind, change, changes }: ChangeEntry): ReturnType<typeof objectNameParts> {
  const namespaces = [...new Set(changes.flatMap(({ namespace }) => namespace ?? []))]
  const where = namespaces.length > 1 ? `${formatCount(namespaces.length)} namespaces` : (namespaces[0] ?? null)
  if (kind === 'operation') return { kind: '', name: showLine(change.grouping?.operation?.title ?? ''), where }
  const [parts, others] = [objectNameParts(change), countObjects(changes) - 1]
  return others === 0 ? parts : { ...parts, name: `${parts.name} and ${formatCount(others)} more`, where }
}

function detailOf({ kind, change, changes }: ChangeEntry): string {
  if (kind !== 'operation') return `, newest: ${change.summary}`
  const objects = changes.filter((one) => !isHelmRecord(one)).reverse()
  const names = [...new Set(objects.map(objectNameParts).map(({ kind, name }) => `${kind} ${name}`))]
  if (names.length === 0) return ' to Helm’s own records'
  if (objects.length === 1) return `: ${names[0]}, ${objects[0]?.summary}`
  const deleted = objects.filter(({ op }) => op === 'delete').length
  const more = names.length > MAX_NAMED ? ` and ${formatCount(names.length - MAX_NAMED)} more` : ''
  return `${deleted > 0 ? ` (${formatCount(deleted)} deleted)` : ''}: ${names.slice(0, MAX_NAMED).join(', ')}${more}`
}

export function GroupSummary({ entry, isMinimum }: { entry: ChangeEntry; isMinimum: boolean }) {
  const count = `${isMinimum ? 'At least ' : ''}${formatCount(entry.changes.length)} ${entry.kind === 'rewrites' ? 'rewrites' : 'changes'}`
  const detail = detailOf(entry)
  return (
    <span title={count + detail}>
      <b>{count}</b>
      <span className="mid">{detail}</span>
    </span>
  )
}

/** Says what the folded writes have in common, and how to keep them for a shorter time. */
export function RewritesNote({ entry: { change, changes } }: { entry: ChangeEntry }) {
  const rewrite = change.grouping?.rewrite
  const lines = heartbeatLines(change)
  return (
    <div className="rewrites-note">
      <p>
        Since <Time value={(changes.at(-1) ?? change).at} as="moment" />, these writes changed only{' '}
        <span className="mono">{rewrite?.fields.map(showLine).join(', ')}</span>.{' '}
        {rewrite?.heartbeat === 'named' && 'The heartbeats setting names them.'}
        {lines !== null &&
          'To keep later ones only as long as heartbeats, add these lines to the cluster in the configuration file.'}
      </p>
      {lines !== null && (
        <div>
          <pre>{lines}</pre>
          <CopyButton label="Copy lines" text={() => lines} />
        </div>
      )}
    </div>
  )
}

export function ReadPastNoise({ state }: { state: ReturnType<typeof useReadPastNoise> }) {
  if (!state.isStopped) return state.isReading ? <span>Loading older changes…</span> : null
  return (
    <span>
      Only the newest {formatCount(state.loaded)} changes are listed.{' '}
      <button type="button" className="link" onClick={state.readOn}>
        Load older changes
      </button>
    </span>
  )
}
