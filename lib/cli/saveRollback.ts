import { createHash, randomUUID } from 'node:crypto'
import { readFile, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { AppError } from '../core/errors'

/** Saves the file of a rollback. An edited file is never overwritten, because it can have the values of Secrets. */

type Content = string | AsyncIterable<string | Uint8Array>

const checksumPrefix = '# sha256 '
const checksumLine = (digest: string) => `${checksumPrefix}${digest}\n`
const existsError = (name: string) =>
  new AppError('BAD_REQUEST', `${name} already exists with other content. Move or delete it, then try again.`)

export async function saveOnce(name: string, content: Content): Promise<void> {
  const existing = await readFile(name, 'utf8').catch(() => null)
  if (existing === null) await writeWhole(name, content, { isNew: true })
  else if (existing !== (typeof content === 'string' ? content : await text(content))) throw existsError(name)
}

/**
 * A manifest changes with the cluster's present state, so it ends with a checksum that shows whether it was edited.
 * The checksum also covers what was selected, because the rollbacks of different objects can have the same file name.
 */
export async function saveManifest(name: string, content: Content, selection: string): Promise<void> {
  const existing = await readFile(name).catch(() => null)
  if (existing !== null && !isUnedited(existing, selection)) return saveOnce(name, content)
  await writeWhole(name, withChecksum(content, selection), { isNew: existing === null })
}

/** A part of a manifest can be valid YAML, so the file gets its name only once it is complete. */
async function writeWhole(name: string, content: Content, { isNew }: { isNew: boolean }): Promise<void> {
  const partial = join(dirname(name), `.etcdscope-${randomUUID()}.part`)
  try {
    await writeFile(partial, content, { flag: 'wx' })
    if (isNew) await writeFile(name, '', { flag: 'wx' })
    await rename(partial, name)
  } finally {
    await rm(partial, { force: true })
  }
}

function isUnedited(file: Buffer, selection: string): boolean {
  const end = Math.max(0, file.lastIndexOf(checksumPrefix))
  return (
    file.subarray(end).toString() ===
    checksumLine(createHash('sha256').update(selection).update(file.subarray(0, end)).digest('hex'))
  )
}

async function* withChecksum(content: Content, selection: string): AsyncGenerator<string | Uint8Array> {
  const hash = createHash('sha256').update(selection)
  for await (const chunk of typeof content === 'string' ? [content] : content) {
    hash.update(chunk)
    yield chunk
  }
  yield checksumLine(hash.digest('hex'))
}
