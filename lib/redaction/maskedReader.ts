import { isApplicationResource } from '../core/cluster/resourceLabel'
import { foldCase } from '../core/text/foldCase'
import { mapInBatches } from '../history/common/mapInBatches'
import { compareFingerprints } from '../kubernetes/redact/fingerprint'
import type { ChangeFilter, ChangeRow, ClusterRef, DifferenceRow, PurgedFields, StoreReader, ValueRow } from '../store'
import type { NamedKey } from '../store/interfaces/redaction'
import { type ConfiguredClusters, currentMaskers } from './currentMaskers'
import { maskedWorkloads } from './maskedWorkloads'
import type { Masker } from './masker'
import { type MaskedReads, passedOn } from './unmaskedReads'

/** Limits the values that one call of `differences` keeps for its caller. */
const maxKeptBytes = 16 * 1024 * 1024
const maxRefetchedRows = 1_000

/** Applies the current redaction rules to every read, so that a new rule also hides values that are already stored. */
export function maskedReader(
  reader: StoreReader,
  configured: ConfiguredClusters,
  fingerprintKey: Uint8Array,
): StoreReader {
  const { maskerOf, reloads } = currentMaskers(reader, configured, fingerprintKey)

  async function maskVersion(cluster: ClusterRef, row: ValueRow | null): Promise<ValueRow | null> {
    if (row === null) return null
    const masker = await maskerOf(cluster)
    const replacement = await masker.mask(row)
    return withShownName(
      masker,
      replacement ? { ...withFields(masker, row, row.value, replacement.fields), isMasked: true as const } : row,
    )
  }

  /** The values in which a masker found nothing to hide. A comparison asks for them right after their rows. */
  const harmless = new WeakMap<object, { readonly masker: Masker; readonly value: Uint8Array }>()

  /** Returns the original row object if nothing is masked, because the store can read that row's value directly. */
  async function maskChange(cluster: ClusterRef, row: ChangeRow, readsValue: boolean, keep = { bytes: 0 }) {
    const value = readsValue && row.op !== 'delete' ? await reader.valueWritten(cluster, row) : null
    const masker = await maskerOf(cluster)
    const replacement = await masker.mask({ ...row, value })
    if (replacement === null && value !== null && value.length <= keep.bytes) {
      keep.bytes -= value.length
      harmless.set(row, { masker, value })
    }
    if (replacement === null) return withShownName(masker, row)
    const { value: _, ...masked } = withFields(masker, row, value, replacement.fields)
    return withShownName(masker, masked)
  }

  const changes: StoreReader['changes'] = async (cluster, filter, page) => {
    const { covers, mayQuoteGuess } = await maskerOf(cluster)
    const found: ChangeRow[] = []
    const needle = foldCase(filter.text ?? '')
    // The pages grow, because every row of a filter can be hidden.
    for (let { after, limit } = page; ; limit = Math.max(limit, Math.min(limit * 4, maxRefetchedRows))) {
      const rows = await reader.changes(cluster, filter, { ...page, limit, after })
      const pairs = await mapInBatches(rows, async (row) => {
        const isUnchecked = row.op === 'update' && mayQuoteGuess(row.key, row.summary, row.atMs)
        return { row, masked: await maskChange(cluster, row, isUnchecked || covers(row.key)) }
      })
      for (const { row, masked } of pairs) {
        // Search the masked summary again. Otherwise, a user could guess the hidden text and confirm it with a search.
        const text = masked === row ? needle : foldCase(`${Buffer.from(row.key)}\n${masked.summary}`)
        if (text.includes(needle) && (filter.name === undefined || masked.name === row.name)) found.push(masked)
        if (found.length === page.limit) return found
      }
      if (rows.length < limit || rows.length === 0) return found
      after = rows.at(-1) ?? null
    }
  }

  /** A count would confirm a guess of a redacted name. */
  async function isNameHidden(cluster: ClusterRef, { name }: ChangeFilter): Promise<boolean> {
    return (
      name !== undefined && (await changes(cluster, { name }, { order: 'desc', limit: 1, after: null })).length === 0
    )
  }

  const masked: MaskedReads = {
    ...maskedWorkloads(reader, maskerOf),
    changes,
    history: (cluster, key, page) => changes(cluster, { key }, { ...page, order: 'desc' }),
    valueAt: async (cluster, ...rest) => maskVersion(cluster, await reader.valueAt(cluster, ...rest)),
    async findKeys(cluster, ...rest) {
      const masker = await maskerOf(cluster)
      return mapInBatches(await reader.findKeys(cluster, ...rest), async (row) => withShownName(masker, row))
    },
    countChanges: async (cluster, filter, steps) =>
      (await isNameHidden(cluster, filter)) ? [] : reader.countChanges(cluster, filter, steps),
    // New rules alter the values that a caller sees, as a purge does.
    async purgeCount(cluster) {
      await maskerOf(cluster)
      return reloads() + (await reader.purgeCount(cluster))
    },
    async valueWritten(cluster, change) {
      const known = harmless.get(change)
      if (known !== undefined && known.masker === (await maskerOf(cluster))) return known.value
      const value = await reader.valueWritten(cluster, change)
      return value && (await maskerOf(cluster)).maskValue(change.key, value)
    },
    async differences(cluster, between, keys, page) {
      const { rows, nextKey } = await reader.differences(cluster, between, keys, page)
      const keep = { bytes: maxKeptBytes }
      const sides = await mapInBatches(rows, async (row) => {
        // Without texts, a value matters only if the other version was stored redacted, and can be equal to it.
        const readsValues = !page.withoutTexts || [row.before, row.after].filter((one) => one?.fingerprint).length === 1
        const side = (one: ChangeRow | null) => one && maskChange(cluster, one, readsValues, keep)
        const [before, after] = await Promise.all([side(row.before), side(row.after)])
        const subject = row.subject && (await withShownName(await maskerOf(cluster), row.subject))
        return { ...row, before, after, ...(subject && { subject }) }
      })
      return { rows: sides.filter((row) => !isSameOnceMasked(row)), nextKey }
    },
    async lastVersions(cluster, ...rest) {
      const { maskValue } = await maskerOf(cluster)
      const rows = await reader.lastVersions(cluster, ...rest)
      return rows.map((row) => ({ ...row, value: row.value && maskValue(row.key, row.value) }))
    },
    async earlierTexts(cluster, selection) {
      const { hidesEarlierText } = await maskerOf(cluster)
      const texts = await reader.earlierTexts(cluster, selection)
      const isHidden = await mapInBatches(texts, hidesEarlierText)
      return texts.filter((_, at) => !isHidden[at])
    },
  }

  return { engine: reader.engine, ...passedOn(reader), ...masked }
}

/** A guess that an earlier release stored in clear text is treated like a sealed one. */
function withFields(
  masker: Masker,
  { isSealed, ...row }: ChangeRow,
  stored: Uint8Array | null,
  fields: PurgedFields,
): ValueRow {
  const hasGuess =
    stored === null ? isSealed : fields.value !== null && (isSealed || masker.split(row.key, stored).original !== null)
  return { ...row, ...fields, ...(hasGuess && { isSealed: true }) }
}

/** Returns the same row if its name stays. Most rows are of Kubernetes objects, and should not each cost a promise. */
function withShownName<Row extends NamedKey>(masker: Masker, row: Row): Row | Promise<Row> {
  if (!isApplicationResource(row.resource)) return row
  return masker.renameOf(row).then((name) => (name === null ? row : { ...row, name }))
}

/**
 * Whether both versions have the same fingerprint after masking. The database reports them as different if one was
 * stored redacted and the other in clear text.
 */
function isSameOnceMasked({ before, after, unknown, isUncertain }: DifferenceRow): boolean {
  const [old, now] = [before, after].map((side) => (side?.op === 'delete' ? null : side?.fingerprint))
  return !unknown && !isUncertain && old != null && now != null && compareFingerprints(old, now) === 'same'
}
