import { spawn } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { open } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { projectDir } from '../config/installation'
import { systemClock } from '../core/clock'
import { isTransient, ScopeError } from '../core/errors'
import { openReader, upgradeRecord } from '../store'
import { formatBytes, formatShare } from '../words/format'
import type { Terminal } from './terminal/terminal'

interface Backup {
  readonly databaseUrl: string
  /** Absolute path of the copy, which appears only once it is whole and checked. */
  readonly to: string
  readonly terminal: Terminal
  readonly signal: AbortSignal
}

export interface BackedUp {
  readonly bytes: number
  readonly changes: number
  /** Clusters whose record was altered before it was copied. */
  readonly broken: readonly string[]
}

/** Copies the record beside whoever writes it, and proves that the copy opens and holds all of it. */
export async function backUp({ databaseUrl, to, terminal, signal }: Backup): Promise<BackedUp> {
  const draft = `${to}.part`
  try {
    rmSync(draft, { force: true })
    // As confidential as the clusters: nobody else may read it.
    writeFileSync(draft, '', { mode: 0o600 })
    await copyApart(databaseUrl, `file:${draft}`, { terminal, signal })
    terminal.progress('Verifying the copy …')
    const checked = await checkCopy(draft, signal)
    renameSync(draft, to)
    await onDisk(dirname(to))
    return { bytes: statSync(to).size, ...checked }
  } finally {
    terminal.progress(null)
    rmSync(draft, { force: true })
  }
}

const lookEveryMs = 200

/** In a process of its own: copying blocks, and Ctrl C must end it. Addresses may hold passwords, which `ps` would show. */
export async function copyApart(
  databaseUrl: string,
  to: string,
  { terminal, signal }: Pick<Backup, 'terminal' | 'signal'>,
) {
  const child = spawn(process.execPath, [join(projectDir, 'dist/etcdscope.js'), '__copy'], {
    env: { ...process.env, ETCDSCOPE_COPY_FROM: databaseUrl, ETCDSCOPE_COPY_TO: to },
    stdio: ['ignore', 'ignore', 'pipe'],
    signal,
    killSignal: 'SIGKILL',
  })
  let complaint = ''
  child.stderr.on('data', (data) => {
    complaint += data
  })
  const ended = new AbortController()
  const code = new Promise<number | null>((resolve, reject) => {
    child.once('error', reject)
    child.once('close', resolve)
  }).finally(() => ended.abort())
  const [whole, copied] = [sizeOf(databaseUrl), () => sizeOf(to)]
  while (!ended.signal.aborted) {
    const size = copied()
    if (size !== null) {
      const share = whole === null ? '' : `, ${formatShare(Math.min(1, size / whole))}`
      terminal.progress(`Copying ${formatBytes(size)}${share}`)
    }
    await systemClock.sleep(lookEveryMs, ended.signal)
  }
  if ((await code) !== 0) {
    throw new ScopeError(
      'STORE_UNWRITABLE',
      complaint.trim().replace(/^etcdscope: /, '') || 'The copy was interrupted.',
    )
  }
  if (to.startsWith('file:')) await onDisk(to.slice('file:'.length))
}

/** Null for a server, which is not asked while it copies. */
function sizeOf(databaseUrl: string): number | null {
  return databaseUrl.startsWith('file:')
    ? (statSync(databaseUrl.slice('file:'.length), { throwIfNoEntry: false })?.size ?? 0)
    : null
}

async function onDisk(path: string): Promise<void> {
  const file = await open(path)
  await file.sync().finally(() => file.close())
}

/**
 * The chain of hashes of every cluster, as `verify` does. The copy of a record that an older version wrote stays as it
 * is, so that this version can be given up again: what is upgraded and read is a copy of the copy.
 */
async function checkCopy(path: string, signal: AbortSignal): Promise<Pick<BackedUp, 'changes' | 'broken'>> {
  const upgraded = `${path}.upgraded`
  try {
    return await checkRecord(path, signal)
  } catch (error) {
    if (!isTransient(error)) throw error
    copyFileSync(path, upgraded)
    await upgradeRecord({ databaseUrl: `file:${upgraded}`, clock: systemClock })
    return await checkRecord(upgraded, signal)
  } finally {
    for (const end of ['', '-wal', '-shm']) rmSync(`${upgraded}${end}`, { force: true })
  }
}

async function checkRecord(path: string, signal: AbortSignal): Promise<Pick<BackedUp, 'changes' | 'broken'>> {
  const reader = await openReader({ databaseUrl: `file:${path}`, waitMs: 0 })
  try {
    let changes = 0
    const broken: string[] = []
    for (const cluster of await reader.clusters()) {
      const { checkedChanges, firstBad } = await reader.verify(cluster, signal)
      changes += checkedChanges
      if (firstBad !== null) broken.push(cluster.name)
    }
    return { changes, broken }
  } finally {
    await reader.close()
  }
}

/** What belongs to the record and lies in the data folder: without them the secrets of channels are lost. */
export function keyFilesIn(dataDir: string): readonly string[] {
  if (!existsSync(dataDir)) return []
  const names = readdirSync(dataDir).filter((name) => name.endsWith('.key'))
  return names.map((name) => join(dataDir, name))
}

/** Under their own names, as a restored record looks for them. Rejects where another record's key lies. */
export function copyKeys(files: readonly string[], folder: string): void {
  for (const file of files) {
    const to = join(folder, basename(file))
    if (!existsSync(to)) copyFileSync(file, to)
    else if (!readFileSync(to).equals(readFileSync(file))) {
      throw new ScopeError('STORE_UNWRITABLE', `${to} is the key of a different database. Choose another directory.`)
    }
  }
}
