import { createBoundedCache } from '../core/boundedCache'
import { stringifyExactJson } from '../core/json/exactJson'
import { isJsonObject } from '../core/json/jsonObject'
import { byteText } from '../core/text/byteText'
import type { SealOpener, SealPathCheck } from '../history/common/scope'
import { parseContainer } from '../kubernetes/decode/recogniseValue'
import { isPlaceholder } from '../kubernetes/redact/placeholder'
import { countPartsAt } from '../kubernetes/redact/redactPaths'
import type { ClusterRef, StoreReader, ValueRow } from '../store'
import { createSeals } from '../store/value/seal'
import { type ConfiguredClusters, currentMaskers } from './currentMaskers'

/** A file is written soon after its versions are read, and an undo reads three of a key. */
const notedBytes = 32 * 1024 * 1024
const notedVersions = 4

/** This is the only code that shows what was sealed. `reader` must return the values as stored. */
export function sealOpener(
  reader: StoreReader,
  configured: ConfiguredClusters,
  fingerprintKey: Uint8Array,
  secretKeys: readonly Uint8Array[],
): SealOpener {
  const { maskerOf } = currentMaskers(reader, configured, fingerprintKey)
  const open: SealOpener['open'] = async (cluster, row) => {
    if (!row.isSealed) return row
    const opened = await originalOf(reader, secretKeys, cluster, row)
    if (opened === null) return null
    // A rule that was added since then still applies.
    const { value, original } = (await maskerOf(cluster)).split(row.key, opened)
    const { isSealed: _, ...rest } = row
    const shown = original ?? value
    const isComplete = shown !== null && !Buffer.from(shown).includes(' B, fingerprint ')
    return { ...rest, value: shown, fingerprint: isComplete ? null : row.fingerprint }
  }
  return {
    open,
    hasPath: sealPathCheck(reader, secretKeys),
    async hider(cluster) {
      const { maskValue, split } = await maskerOf(cluster)
      const sealed = createBoundedCache<string, readonly Uint8Array[]>(notedBytes)
      function value(key: Uint8Array, opened: Uint8Array): Uint8Array {
        let hidden = maskValue(key, opened)
        for (const stored of sealed.get(byteText(key)) ?? []) hidden &&= split(key, hidden, stored).value
        return hidden ?? new Uint8Array()
      }
      return {
        note({ key, value: stored, isSealed }) {
          if (!isSealed || stored === null) return
          const versions = [stored, ...(sealed.get(byteText(key)) ?? [])].slice(0, notedVersions)
          sealed.set(
            byteText(key),
            versions,
            versions.reduce((sum, { length }) => sum + length, 0),
          )
        },
        value,
        object(opened) {
          const hidden = parseContainer(
            Buffer.from(value(new Uint8Array(), Buffer.from(stringifyExactJson(opened)))).toString(),
          )
          return isJsonObject(hidden) ? hidden : {}
        },
      }
    },
  }
}

/** A sealed field and a removed one have the same placeholder, so only the seal tells them apart. */
export function sealPathCheck(reader: StoreReader, secretKeys: readonly Uint8Array[]): SealPathCheck {
  return async (cluster, row, path) => {
    const opened = await originalOf(reader, secretKeys, cluster, row)
    return opened === null || countPartsAt(path, opened, isPlaceholder) > 0
  }
}

async function originalOf(reader: StoreReader, secretKeys: readonly Uint8Array[], cluster: ClusterRef, row: ValueRow) {
  const [stored, seal] = await Promise.all([reader.valueWritten(cluster, { ...row }), reader.sealOf(cluster, row)])
  // An earlier release has stored the credentials as they are.
  return stored && seal ? createSeals(secretKeys, cluster.id).open(stored, seal) : stored
}
