import { createReadStream, createWriteStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import path from 'node:path'
import { PassThrough, type Transform } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { constants, gunzipSync } from 'node:zlib'
import { errorMessage } from '../../core/errors'
import { linkedAbort } from '../../core/time/linkedAbort'
import { archiveReaders } from '../archiveEntries'
import { badFile } from '../badFile'
import { type Decoder, decoderOf } from '../openSnapshot'
import { formatOf } from '../snapshotFormats'

export interface InputFile {
  /** It can come from an archive, so it is never used as a path. */
  readonly name: string
  readonly path: string
}

export interface InputContext {
  /** The temporary directory for unpacked files. */
  readonly folder: string
  readonly signal: AbortSignal
  readonly progress: (text: string) => void
  /** Receives the etcd databases, which are not returned with the other files. */
  readonly onSnapshot?: (file: InputFile) => Promise<void>
  readonly report: (file: string, result: string, isRead?: boolean) => void
}

const [maxFiles, maxBytes, maxDepth] = [10_000, 2 * 1024 ** 3, 3]
/** The entries of a compressed archive are inflated even if they are skipped. */
const maxInflatedBytes = 16 * 1024 ** 3
/** The bulk of a must-gather, and the metadata that macOS adds to archives. Hosted clusters have their own etcd. */
const unrelated =
  /(^|\/)(\._|namespaces\/(?!openshift-etcd\/pods\/[^/]+\/etcd\/)|(cluster-scoped-resources|(audit|host_service|network)_logs)\/)/

/** Lists a file as unread if `work` fails, so that one damaged file does not prevent the report. */
export async function attempt({ signal, progress, report }: InputContext, file: InputFile, work: () => Promise<void>) {
  progress(`Reading ${file.name}`)
  await work().catch((error) => {
    const text =
      error?.code === 'ENOENT' ? 'It does not exist.' : errorMessage(error).replace(file.path, () => file.name)
    // The errors of a decoder continue a sentence about the file.
    if (!signal.aborted) report(file.name, /^is /.test(text) ? `It ${text}.` : text)
  })
  signal.throwIfAborted()
}

/** Finds the plain files in directories and archives. Links within them are not followed. */
export async function inputFiles(paths: readonly string[], outer: InputContext): Promise<InputFile[]> {
  const overLimit = linkedAbort(outer.signal)
  const { signal } = overLimit
  const found: InputFile[] = []
  let [files, bytes, inflated] = [0, 0, 0]
  function onEntry(size: number) {
    inflated += size
    if (inflated > maxInflatedBytes)
      overLimit.abort(badFile('The archives exceed 16 GiB unpacked. Unpack them, and name the directory.'))
    signal.throwIfAborted()
  }
  function count(size: number) {
    bytes += size
    if (bytes > maxBytes || files > maxFiles)
      overLimit.abort(badFile('The input exceeds 2 GiB unpacked or 10,000 files. Name only the files of etcd.'))
    signal.throwIfAborted()
  }
  async function unpack(
    name: string,
    content: AsyncIterable<Buffer>,
    depth: number,
    decoder: Transform | Decoder = new PassThrough(),
  ) {
    const copy = path.join(outer.folder, `input-${files++}`)
    async function* counted(chunks: AsyncIterable<Buffer>) {
      for await (const chunk of chunks) {
        count(chunk.length)
        yield chunk
      }
    }
    await pipeline(content, decoder, counted, createWriteStream(copy), { signal })
    await visit({ name, path: copy }, depth + 1)
  }
  async function open(file: InputFile, depth: number, root = file.path): Promise<unknown> {
    const stats = await stat(file.path)
    if (stats.isFIFO()) return unpack(file.name, createReadStream(file.path), depth)
    if (stats.isDirectory()) {
      for (const entry of await readdir(file.path, { withFileTypes: true })) {
        const child = path.join(file.path, entry.name)
        if (!entry.isDirectory() && unrelated.test(path.relative(root, child).replaceAll(path.sep, '/'))) continue
        if (entry.isFile() || entry.isDirectory()) await visit({ name: child, path: child }, depth, root)
        else outer.report(child, 'It is a link or a special file. Name it on the command line to read it.')
      }
      return
    }
    if (stats.size === 0) throw badFile('It is empty.')
    const head = await buffer(createReadStream(file.path, { end: 4095 }))
    const isGzip = head[0] === 0x1f && head[1] === 0x8b
    const format = formatOf(isGzip ? gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH }) : head)
    if (format?.kind === 'database') return outer.onSnapshot?.(file)
    if (format?.kind === 'refused') throw badFile(`It ${format.why}.`)
    if (format === null && !isGzip) {
      if (depth === 0) files++
      count(depth === 0 ? stats.size : 0)
      return found.push(file)
    }
    if (depth === maxDepth) throw badFile('It must be unpacked first.')
    if (format?.kind !== 'archive') {
      const decoder = decoderOf(isGzip || format === null ? 'gzip' : format.program, process.env)
      return unpack(file.name, createReadStream(file.path), depth, decoder)
    }
    const entries = archiveReaders[format.form](file.path, signal, isGzip ? { onEntry } : undefined)
    for await (const { name, read, skip, refusal } of entries) {
      if (refusal !== undefined) outer.report(`${file.name}/${name}`, `It ${refusal}.`)
      if (refusal !== undefined || unrelated.test(name)) skip?.()
      else await unpack(`${file.name}/${name}`, await read(), depth)
    }
  }
  const visit = (file: InputFile, depth: number, root?: string) =>
    attempt({ ...outer, signal }, file, async () => void (await open(file, depth, root)))
  try {
    for (const name of new Set(paths)) await visit({ name, path: name }, 0)
  } finally {
    overLimit.release()
  }
  return found
}
