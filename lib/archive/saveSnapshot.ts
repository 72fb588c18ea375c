import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { errorMessage } from '../core/errors'
import { badFile } from './badFile'
import { type OpenOptions, openSnapshot } from './openSnapshot'

/**
 * Writes the database of a backup or a data directory to a new file, in the form of `etcdctl snapshot save`. A restore
 * then verifies the checksum, and so detects a damaged transfer to its host.
 */
export async function saveSnapshot(from: string, to: string, options: Omit<OpenOptions, 'folder'>): Promise<void> {
  const target = await open(to, 'wx', 0o600).catch((error: unknown) => {
    throw badFile(`${to} cannot be written: ${errorMessage(error)}`)
  })
  const folder = await mkdtemp(join(tmpdir(), 'etcdscope-snapshot-'))
  try {
    const { file, hasChecksum } = await openSnapshot(from, { ...options, folder })
    async function* withChecksum(chunks: AsyncIterable<Buffer>) {
      const hash = createHash('sha256')
      for await (const chunk of chunks) {
        hash.update(chunk)
        yield chunk
      }
      if (!hasChecksum) yield hash.digest()
    }
    await pipeline(createReadStream(file), withChecksum, target.createWriteStream({ flush: true }), {
      signal: options.signal,
    })
  } catch (error) {
    await target.close()
    await rm(to, { force: true })
    throw error
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
