import type { AnswerOf, InputOf } from '../../contract'
import { AppError } from '../../core/errors'
import { keyFieldsOf, keyOf } from '../../core/text/keyBytes'
import { printKey } from '../../core/text/printedKey'
import { timeOf } from '../../core/time/instant'
import { simplifiedDiffNote } from '../../format/diffNotes'
import { approximateDiffNote } from '../../format/pruned'
import { addCaveat, ofCluster } from '../../history/common/caveats'
import { keptValueAt, withoutStatus } from '../../history/common/keptValue'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { clusterOf, type Scope } from '../../history/common/scope'
import { comparableVersions } from '../../history/values/comparableVersions'
import { leaseDifference } from '../../history/values/leaseDifference'
import { notComparedOf, redactedCopies } from '../../history/values/redactedCopies'
import { redactedEntries, redactedText } from '../../history/values/redactedText'
import { stepLimit, structuralDiff } from '../../history/values/structuralDiff'
import { plainText } from '../../kubernetes/decode/plainText'
import { presentValue } from '../../kubernetes/decode/presentValue'
import type { ChangeRow, ClusterRow, ValueRow } from '../../store/store'
import { noiseOf, withoutNoise, withoutNoiseText } from '../applications/withoutNoise'
import { changedDocuments } from './changedDocuments'
import { keyInNamespace } from './counterparts'
import { printForComparison, withSortedFields } from './printForComparison'
import { type DiffSide, unifiedDiff } from './unifiedDiff'
import { unsealedSides } from './unsealedSides'
import { maxDisplayBytes, versionAt } from './value'
import { withoutBookkeeping, withoutServerFields } from './withoutServerFields'

type DiffResult = AnswerOf<'diff'>
interface Side {
  readonly end: DiffResult['from']
  readonly text: string
  readonly language: DiffResult['language'] | null
  readonly object: unknown
  readonly redacted: boolean
  /** The text of a plain key as it is stored. */
  readonly source?: string | null
}

/** Compares one key at two points in history. Rejects with NOT_FOUND if it has no version at either. */
export const diff = (scope: Scope, input: InputOf<'diff'>): Promise<DiffResult> => compareVersions(scope, input, false)

/** Returns what one change did, without the fields that the server maintains. Null if a side is not recorded. */
export async function diffOfChange(scope: Scope, { name }: ClusterRow, { key, epoch, revision }: ChangeRow) {
  const input = { cluster: name, ...keyFieldsOf(key), epoch, from: String(revision - 1n), to: String(revision) }
  return compareVersions({ ...scope, caveats: undefined }, input, true).catch((error: unknown) => {
    if (error instanceof AppError && ['NOT_COVERED', 'NOT_FOUND'].includes(error.code)) return null
    throw error
  })
}

async function compareVersions(scope: Scope, input: InputOf<'diff'>, isOnlyEdit: boolean): Promise<DiffResult> {
  const cluster = await clusterOf(scope, input.cluster)
  const key = keyOf(input)
  const other = input.with === undefined || input.with === input.cluster ? null : await clusterOf(scope, input.with)
  const otherKey = otherKeyOf(scope, cluster, key, input)
  const isElsewhere = other !== null || Buffer.compare(key, otherKey) !== 0
  const [old, now] = await Promise.all([
    versionAt(scope, cluster, key, input.from, { parameter: 'from', epoch: input.epoch }),
    other === null
      ? versionAt(scope, cluster, otherKey, input.to, { parameter: 'to', epoch: input.epoch })
      : ofCluster(scope, other.name, (own) => versionAt(own, other, otherKey, input.to, { parameter: 'to' })),
  ])
  if (!old.row && !now.row) {
    throw new AppError('NOT_FOUND', 'The key does not exist at either revision.', { subject: 'key' })
  }
  const noise = noiseOf(cluster, [now.row, old.row])
  const isApproximate =
    [old, now].some(({ row }) => row?.isApproximate) ||
    (!isElsewhere && (await skipsPrunedWrites(scope, cluster, old.row, now.row)))
  const hidden = { serverFields: isElsewhere, status: isApproximate, isOnlyEdit, noise }
  const rows =
    input.unseal === 'true'
      ? await unsealedSides(scope, { cluster, key, ...old }, { cluster: other ?? cluster, key: otherKey, ...now })
      : ([old.row, now.row] as const)
  const [from, to] = comparableVersions(...rows)
  const copies = isElsewhere ? redactedCopies(from, to) : null
  const before: Side = { ...sideOf(from, hidden), ...copies?.[0] }
  const after: Side = { ...sideOf(to, hidden), ...copies?.[1] }
  const notCompared = isElsewhere ? notComparedOf(from, to) : null
  const nameOf = ({ name }: ClusterRow, own: Uint8Array) =>
    other === null ? printKey(own) : `${name}:${printKey(own)}`
  const steps = stepsOf(before, after)
  const changes = withoutNoise(noise, steps)
  const language = languageOf(before, after)
  const truncated = steps.length >= stepLimit || [before, after].some(({ text }) => text.length >= maxDisplayBytes)
  const labels = {
    before: labelOf(nameOf(cluster, key), before),
    after: labelOf(nameOf(other ?? cluster, otherKey), after),
  }
  const compare = (from: string, to: string) => ({ ...unifiedDiff(from, to, labels), before: from, after: to })
  const written = compare(before.text, after.text)
  // Some programs write their fields in a new order each time, which would hide the one that changed.
  const maySort = language === 'json' && steps.length > 0 && !truncated && removedLines(written) > 1
  const sorted = maySort ? compare(withSortedFields(before.text), withSortedFields(after.text)) : written
  const { simplified, ...shown } = removedLines(sorted) < removedLines(written) ? sorted : written
  const isWhole = steps.length === 0 && noise.length === 0
  const documents = changedDocuments(
    isWhole ? [{ path: '', op: 'replace', before: before.source, after: after.source }] : changes,
  )
  const lease = leaseDifference(old.row, now.row)
  if (isApproximate) addCaveat(scope, 'retention', approximateDiffNote)
  if (simplified) addCaveat(scope, 'limit', simplifiedDiffNote)
  return {
    from: before.end,
    to: after.end,
    ...shown,
    language,
    changes,
    ...(documents.length > 0 && { documents }),
    ...(lease && { lease }),
    ...(rows.some((row) => row?.isSealed && row.op !== 'delete') && { sealed: true }),
    ...(to?.isIncomparable && { incomparable: true }),
    ...(notCompared !== null && { notCompared: [notCompared] }),
    truncated,
  }
}

function otherKeyOf(scope: Scope, cluster: ClusterRow, key: Uint8Array, input: InputOf<'diff'>): Uint8Array {
  const { withKey, withKeyBase64, withNamespace } = input
  const given = (withKey ?? withKeyBase64) === undefined ? key : keyOf({ key: withKey, keyBase64: withKeyBase64 })
  return withNamespace === undefined
    ? given
    : keyInNamespace(given, withNamespace, kubernetesPrefixesOf(scope, cluster))
}

const removedLines = ({ unified }: { unified: string }) => unified.split('\n-').length - 1

/** Whether an edit is compared with the kept version before it, although routine writes were between them. */
async function skipsPrunedWrites({ reader }: Scope, cluster: ClusterRow, from: ValueRow | null, to: ValueRow | null) {
  if (from === null || to?.epoch !== from.epoch || to.version === from.version + 1n) return false
  if (to.significance !== 'spec' && to.significance !== 'metadata') return false
  const replaced = await keptValueAt(reader, cluster, to.epoch, to.key, to.revision - 1n)
  return replaced?.isApproximate === true && replaced.revision === from.revision
}

/** Formats one side of the diff. Server-managed fields are removed if the other side is in another environment. */
function sideOf(
  row: ValueRow | null,
  hidden: { serverFields: boolean; status: boolean; isOnlyEdit: boolean; noise: readonly string[] },
): Side {
  if (!row || row.op === 'delete') {
    const end = row ? { revision: String(row.revision), at: timeOf(row.atMs), exists: false } : absent
    return { end, text: '', language: null, object: undefined, redacted: false }
  }
  const end = { revision: String(row.revision), at: timeOf(row.atMs), exists: true }
  if (row.value === null) {
    const data = redactedEntries(row)
    const object = data === null ? undefined : { data }
    return { end, text: redactedText(row), language: 'redacted', object, redacted: true }
  }
  const presented = presentValue(row.key, row.value, row.revision)
  const strip = hidden.serverFields ? withoutServerFields : hidden.isOnlyEdit ? withoutBookkeeping : null
  const object = strip === null ? presented.object : strip(presented)
  const shown = { ...presented, object: hidden.status ? withoutStatus(object) : object }
  const printed = printForComparison(withoutNoiseText(hidden.noise, shown))
  const text = printed.text.length > maxDisplayBytes ? printed.text.slice(0, maxDisplayBytes) : printed.text
  const source = presented.encoding === 'kubernetes' ? null : plainText(row.value)
  return { end, text, language: printed.language, object: shown.object, redacted: false, source }
}

const absent = { revision: null, at: null, exists: false }

function labelOf(name: string, { end }: Side): DiffSide {
  return end.exists ? { name, version: `revision ${end.revision}` } : { name: '/dev/null' }
}

function languageOf(before: Side, after: Side): DiffResult['language'] {
  const language = after.language ?? before.language ?? 'text'
  if (before.redacted || after.redacted) return 'redacted'
  return before.language !== null && before.language !== language ? 'text' : language
}

function stepsOf(before: Side, after: Side): DiffResult['changes'] {
  if (before.text === after.text && before.end.exists === after.end.exists) return []
  const comparable = (side: Side) => !side.end.exists || side.object !== undefined
  const redacted = before.redacted || after.redacted
  const bothKinds = before.end.exists && after.end.exists && before.redacted !== after.redacted
  const steps = comparable(before) && comparable(after) && !bothKinds ? structuralDiff(before.object, after.object) : []
  return redacted && steps.length === 0 ? structuralDiff(wholeValueText(before), wholeValueText(after)) : steps
}

/** Returns the fingerprint line of a redacted value, which shows a rewrite even if its entries are equal or unknown. */
function wholeValueText(side: Side): string | undefined {
  return side.end.exists ? (side.redacted ? side.text.split('\n', 1)[0] : side.text.trimEnd()) : undefined
}
