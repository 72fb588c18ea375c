import { randomBytes } from 'node:crypto'
import path from 'node:path'
import { importSnapshot } from '../archive/importSnapshot'
import { combinedRedaction } from '../config/clusters/redactSettings'
import { systemClock as clock } from '../core/clock'
import { openReader, openWriter } from '../store'
import { readSettings } from './readSettings'

interface Options {
  readonly env: NodeJS.ProcessEnv
  readonly signal: AbortSignal
  readonly log: (line: string) => void
}

/**
 * Records a snapshot in a database in `folder`, with the configured redaction, and returns the settings that read it.
 * Its keys exist only in this process, so nobody can open its seals.
 */
export async function temporaryImport(file: string, folder: string, options: Options) {
  const { settings, env } = readSettings(options.env)
  const databaseUrl = `file:${path.join(folder, 'snapshot.db')}`
  const name = `snapshot-${path.basename(file).replace(/[^\w.-]+/g, '-')}`.slice(0, 63)
  await using opened = new AsyncDisposableStack()
  const writer = opened.adopt(await openWriter({ databaseUrl, clock }), (one) => one.close())
  const reader = opened.adopt(await openReader({ databaseUrl }), (one) => one.close())
  await importSnapshot({
    ...options,
    file: path.resolve(file),
    settings: { name, ...combinedRedaction(settings.clusters) },
    withoutWorkloads: true,
    fingerprintKey: randomBytes(32),
    secretKey: randomBytes(32),
    writer,
    reader,
    env,
    clock,
  })
  return { ...settings, databaseUrl, dataDir: folder, clusters: [] }
}
