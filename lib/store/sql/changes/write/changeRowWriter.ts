import type { ChainedChange } from '../../../chain/linkHasher'
import {
  atSourceCodes,
  codeOf,
  NAMED_HEARTBEAT,
  OP_DELETE,
  opCodes,
  originCodes,
  significanceCodes,
} from '../../../codes'
import type { ChangeInput } from '../../../store'
import type { LabelWriter } from '../../clusters/labels'
import { int } from '../../engine/columns'
import type { Insert, Statements } from '../../engine/statements'
import type { SummaryWriter } from '../../summaries/summaryWriter'
import type { ValueWriter } from '../../values/valueWriter'
import type { Keyed, KeyWriter } from '../keys'
import { encodeMarks } from '../markColumns'
import { sealColumns } from '../seals'
import type { ActivityTally } from './activityWriter'

export type ChangeRowWriter = ReturnType<typeof createChangeRowWriter>

/** Heartbeats and status updates contain timestamps, so their values never repeat and need no deduplication index. */
const mayRepeat = ({ significance }: ChangeInput) => significance !== 'heartbeat' && significance !== 'status'

/** Bounds a prefetch, because a single revision can delete 100,000 keys. */
const prefetchBatchSize = 2_000

const changeRows: Insert = {
  table: 'change',
  columns: [
    ...['epoch_id', 'revision', 'ordinal', 'key_id', 'kind', 'at_ms', 'age', 'version', 'value_bytes', 'value_id'],
    ...['manager_id', 'summary_id', 'lease_id', 'fingerprint', 'marks', 'holders', 'seal', 'seal_key'],
  ],
}

/** Writes a change row with its key, labels, value and activity count, in the caller's transaction. */
export function createChangeRowWriter(
  statements: Statements,
  parts: { keys: KeyWriter; labels: LabelWriter; summaries: SummaryWriter; values: ValueWriter; tally: ActivityTally },
) {
  const { dialect } = statements
  const { keys, labels, summaries, values, tally } = parts
  const insert = statements.inserter(changeRows)
  const newestValue = statements
    .select(int.orNull('value_id'))
    .from(`change ${dialect.indexedBy('change_key')} WHERE key_id = ? AND epoch_id = ? ORDER BY revision DESC LIMIT 1`)
  const newestValues = statements
    .select({
      keyId: int('k.id'),
      valueId: int.orNull(`(SELECT value_id FROM change ${dialect.indexedBy('change_key')}
        WHERE key_id = k.id AND epoch_id = ? ORDER BY revision DESC LIMIT 1)`),
    })
    .from(`key AS k WHERE k.id ${dialect.inIntegers}`)
  /** Maps a key ID to the ID of the value that the key had before these changes. */
  const previous = new Map<number, number | null>()
  function previousValue(keyId: number, epochId: number): number | null {
    const known = previous.get(keyId)
    return known === undefined ? (newestValue.get(keyId, epochId) ?? null) : known
  }

  function prepare(clusterId: number, epochId: number, changes: readonly ChangeInput[]): Keyed<ChangeInput>[] {
    previous.clear()
    const found = keys.find(clusterId, changes)
    const labelTexts = new Set<string | null>()
    const missing: number[] = []
    const repeatable: Uint8Array[] = []
    for (const { item: change, key } of found) {
      labelTexts.add(change.resource).add(change.namespace).add(change.manager)
      if (change.value === null) continue
      if (key.id !== null && !values.isCached(key.id)) missing.push(key.id)
      if (mayRepeat(change)) repeatable.push(change.value)
    }
    labels.fetch(labelTexts)
    for (const row of missing.length === 0 ? [] : newestValues.all(epochId, JSON.stringify(missing))) {
      previous.set(row.keyId, row.valueId)
    }
    values.fetch(
      repeatable,
      [...previous.values()].filter((id) => id !== null),
    )
    return found
  }

  return {
    /** Prefetches the keys, labels and values for `insert`, because a query per change costs more than its insert. */
    *prepare(clusterId: number, epochId: number, changes: readonly ChangeInput[]): Iterable<Keyed<ChangeInput>> {
      for (let from = 0; from < changes.length; from += prefetchBatchSize) {
        yield* prepare(clusterId, epochId, changes.slice(from, from + prefetchBatchSize))
      }
    },
    /** Returns the fields that the hash chain covers. */
    insert(
      { clusterId, epochId, atMs, ordinal }: { clusterId: number; epochId: number; atMs: number; ordinal: number },
      { item: change, key }: Keyed<ChangeInput>,
    ): ChainedChange {
      const isNew = key.id === null
      const keyId = keys.idOf(clusterId, key, change)
      const op = codeOf(opCodes, change.op)
      const significance = codeOf(significanceCodes, change.significance)
      const origin = codeOf(originCodes, change.origin)
      // The mark shares a byte of the hash chain with the time's source, so older changes keep their hashes.
      const atSource = codeOf(atSourceCodes, change.atSource) | (change.isNamedHeartbeat ? NAMED_HEARTBEAT >> 6 : 0)
      const managerId = labels.idOf(change.manager)
      let valueId: number | null = null
      let valueHash: bigint | null = null
      if (change.value !== null) {
        const stored = values.put(change.value, {
          keyId,
          group: change.resource ?? folderOf(key.text),
          family: familyOf(key.text),
          changeType: changeTypeOf(change.summary),
          mayRepeat: mayRepeat(change),
          previousId: () => (isNew ? null : previousValue(keyId, epochId)),
        })
        valueId = stored.id
        valueHash = stored.hash
      } else if (op === OP_DELETE) {
        values.forgetKey(keyId)
        previous.set(keyId, null)
      }
      const { markBits, holdersJson } = encodeMarks(change)
      insert([
        epochId,
        change.revision,
        ordinal,
        keyId,
        op | (significance << 2) | (origin << 5) | (atSource << 6),
        atMs,
        change.revision - change.createRevision,
        change.version,
        change.valueBytes,
        valueId,
        managerId,
        summaries.add(epochId, change),
        change.leaseId === 0n ? null : change.leaseId,
        change.fingerprint,
        markBits,
        holdersJson,
        ...sealColumns(change.seal),
      ])
      if (change.origin === 'watch') {
        const { resourceId, namespaceId } = key
        tally.count({ atMs, resourceId, namespaceId, managerId, op, significance, valueBytes: change.valueBytes })
      }
      return {
        ordinal,
        op,
        significance,
        origin,
        atSource,
        atMs,
        valueHash,
        revision: change.revision,
        createRevision: change.createRevision,
        version: change.version,
        leaseId: change.leaseId,
        valueBytes: change.valueBytes,
        key: change.key,
        fingerprint: change.fingerprint,
        resource: change.resource,
        namespace: change.namespace,
        name: change.name,
        manager: change.manager,
        summary: change.summary,
        value: change.value,
      }
    },
  }
}

/** Keys without a resource are compressed against others in their folder, which tend to have similar values. */
function folderOf(key: string): string {
  return `/${key.slice(0, Math.max(0, key.lastIndexOf('/')))}`
}

/** Strips the last "-suffix" or ".suffix" of a generated name. Sibling Pods such as `web-5d8f-x2k` give `web-5d8f`. */
function familyOf(key: string): string {
  let end = key.length - 1
  while (end > 0 && key[end] !== '-' && key[end] !== '.' && key[end] !== '/') end--
  return key.slice(0, Math.max(0, end))
}

/** The first two words of a summary, such as "phase Pending" or "condition Ready", identify the type of change. */
function changeTypeOf(summary: string | null): string {
  if (summary === null) return ''
  const second = summary.indexOf(' ') + 1
  const end = second === 0 ? -1 : summary.indexOf(' ', second)
  return end < 0 ? summary : summary.slice(0, end)
}
