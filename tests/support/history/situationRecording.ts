import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import type { ResyncPage } from '../../../lib/collector/ingest/storePage'
import type { SessionItem } from '../../../lib/collector/recording/recorder'
import { loadedOnce } from './loadedOnce'

/** The format of the recording that tests/acceptance/situations writes. The file is Brotli-compressed JSON. */

/** A test case for the `explain` query: an object, a time and the expected result. */
export interface ExplainCase {
  readonly situation: string
  readonly key: string
  readonly atMs: number
  /** If present, the query uses this revision instead of `atMs`. */
  readonly revision?: string
  /** Set if a user reports a failure that began at this time. */
  readonly sinceMs?: number
  readonly isHealthy: boolean
  /** Null if no change is to blame. `changes` are the writes of the one action that broke the object. */
  readonly cause: { readonly user: string; readonly changes: { key: string; revision: string }[] } | null
}

/** What a source delivered to the collector. */
export interface SourceRecording {
  snapshot: { revision: bigint; gapReason: string; atMs: number; pages: ResyncPage[] } | null
  readonly items: SessionItem[]
}

export interface SituationRecording {
  readonly seed: number
  /** When the last situation ended. No situation repairs what it broke, so the problems still exist at this time. */
  readonly endMs: number
  readonly lastRevision: bigint
  /** The errors of situations that failed to produce their expected symptom. */
  readonly failures: readonly string[]
  readonly questions: readonly ExplainCase[]
  readonly sources: Readonly<Record<'etcd' | 'apiserver', SourceRecording>>
  /** Events as the API server logged them. */
  readonly audit: readonly object[]
}

const fixture = new URL('../../fixtures/kubernetes/situations.br', import.meta.url)

export function writeRecording(recording: SituationRecording, file: string | URL = fixture): void {
  const text = JSON.stringify(recording, function (name, value) {
    // Reads `this[name]`, because `Buffer.toJSON` has already converted `value` to a plain object.
    if (this[name] instanceof Uint8Array) return { $bytes: Buffer.from(this[name]).toString('latin1') }
    if (value instanceof Map) return { $map: [...value] }
    return typeof value === 'bigint' ? { $bigint: String(value) } : value
  })
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 }
  writeFileSync(file, brotliCompressSync(text, { params }))
}

const loadRecording = loadedOnce(decodeRecording)

export const readRecording = (file: string | URL = fixture) =>
  loadRecording(typeof file === 'string' ? file : fileURLToPath(file))

function decodeRecording(file: string): SituationRecording {
  return JSON.parse(brotliDecompressSync(readFileSync(file)).toString(), (_name, value) => {
    if (value?.$bytes !== undefined) return Buffer.from(value.$bytes, 'latin1')
    if (value?.$map !== undefined) return new Map(value.$map)
    return value?.$bigint === undefined ? value : BigInt(value.$bigint)
  })
}
