import { createReadStream } from 'node:fs'
import { type FileHandle, open, readdir, stat } from 'node:fs/promises'
import path from 'node:path'
import { pipeline } from 'node:stream/promises'
import { constants, createGunzip } from 'node:zlib'
import { hasTooManyValues, isJson, maxEventLength, parsedOrNull } from '../../audit/json'
import { requestOf } from '../../audit/requestOf'
import { eventsIn } from '../../audit/unwrap'
import type { Clock } from '../../core/clock'
import type { AuditRequest } from '../../store'

/**
 * Tails an API server's audit log across rotations. It starts with the files that were rotated since the last stored
 * request, and then reads the current file. Requests that are already stored are not stored again.
 */
export interface FollowOptions {
  readonly file: string
  /** The time of the newest stored request, or null if there is none. */
  readonly sinceMs: number | null
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Resolves when the requests are stored. */
  readonly onRequests: (requests: readonly AuditRequest[]) => Promise<void>
  /** Called when a line is skipped because it is too long or has too many values. */
  readonly onSkipped?: (() => void) | undefined
}

const pollIntervalMs = 1_000
const chunkBytes = 4 * 1024 * 1024

/** Resolves when the signal aborts. Rejects if the file cannot be read. */
export async function followLog(options: FollowOptions): Promise<void> {
  for (const old of await rotatedSince(options.file, options.sinceMs)) await readRotated(old, options)
  while (!options.signal.aborted) await tailFile(options)
}

async function readRotated(file: string, { signal, onRequests, onSkipped }: FollowOptions): Promise<void> {
  const source = createReadStream(file, { highWaterMark: chunkBytes })
  const lines = new LineBuffer(onSkipped)
  const store = async (chunks: AsyncIterable<Buffer>) => {
    for await (const bytes of chunks) {
      if (signal.aborted) return
      const requests = lines.take(bytes).flatMap(requestsIn)
      if (requests.length > 0) await onRequests(requests)
    }
  }
  // Accepts a truncated file, which the API server may still be compressing. The uncompressed file is then read too.
  const gunzip = () => createGunzip({ chunkSize: chunkBytes, finishFlush: constants.Z_SYNC_FLUSH })
  await (file.endsWith('.gz') ? pipeline(source, gunzip(), store) : pipeline(source, store))
}

async function tailFile({ file, clock, signal, onRequests, onSkipped }: FollowOptions): Promise<void> {
  const handle = await open(file)
  try {
    const { ino } = await handle.stat()
    const lines = new LineBuffer(onSkipped)
    for (let [offset, wasRotated] = [0, false]; !signal.aborted; ) {
      const bytes = await readAt(handle, offset)
      offset += bytes.byteLength
      const requests = lines.take(bytes).flatMap(requestsIn)
      if (requests.length > 0) await onRequests(requests)
      if (bytes.byteLength > 0) continue
      // Returns only after one more read, because the file may have been written to until it was renamed.
      if (wasRotated) return
      await clock.sleep(pollIntervalMs, signal)
      // If the file was renamed or replaced, the rest of it is read before the new file is opened.
      wasRotated = (await stat(file).catch(() => null))?.ino !== ino
      if ((await handle.stat()).size < offset) {
        offset = 0
        lines.clear()
      }
    }
  } finally {
    await handle.close()
  }
}

async function readAt(handle: FileHandle, offset: number): Promise<Buffer> {
  const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(chunkBytes), 0, chunkBytes, offset)
  return buffer.subarray(0, bytesRead)
}

/** Splits chunks of bytes into lines. An incomplete last line is kept until its end arrives. */
class LineBuffer {
  #rest: Buffer = Buffer.alloc(0)
  #isSkipping = false
  readonly #onSkipped: () => void

  constructor(onSkipped: () => void = () => {}) {
    this.#onSkipped = onSkipped
  }

  take(bytes: Buffer): string[] {
    const start = this.#isSkipping ? bytes.indexOf(0x0a) : 0
    if (start === -1) return []
    const all = Buffer.concat([this.#rest, bytes.subarray(start)])
    const end = all.lastIndexOf(0x0a)
    this.#isSkipping = all.byteLength - end - 1 > maxEventLength
    if (this.#isSkipping) this.#onSkipped()
    this.#rest = this.#isSkipping ? Buffer.alloc(0) : Buffer.from(all.subarray(end + 1))
    return (end === -1 ? [] : all.toString('utf8', 0, end).split('\n')).filter((line) => {
      if (!hasTooManyValues(line)) return true
      this.#onSkipped()
      return false
    })
  }

  clear(): void {
    this.#rest = Buffer.alloc(0)
    this.#isSkipping = false
  }
}

function requestsIn(line: string): AuditRequest[] {
  const event = parsedOrNull(line)
  return isJson(event) ? [...eventsIn(event)].flatMap((one) => requestOf(one) ?? []) : []
}

/** Returns rotated files such as `audit-2026-12-17T19-27-14.674.log` or `.log.gz` for `audit.log`, oldest first. */
async function rotatedSince(file: string, sinceMs: number | null): Promise<string[]> {
  if (sinceMs === null) return []
  const { dir, name, ext } = path.parse(file)
  const names = (await readdir(dir))
    .filter((one) => one.startsWith(`${name}-`) && one.replace(/\.gz$/, '').endsWith(ext))
    .sort()
  const found: string[] = []
  for (const one of names) {
    const rotatedPath = path.join(dir, one)
    if ((await stat(rotatedPath)).mtimeMs >= sinceMs) found.push(rotatedPath)
  }
  return found
}
