import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'

export const releasedDatabases = path.resolve(import.meta.dirname, '../../fixtures/records')

/** Unpacks the database and key files of a released version into a new folder. */
export function unpackDatabase(version: string, into: string): { folder: string; databaseUrl: string } {
  const folder = path.join(into, version)
  mkdirSync(folder)
  for (const name of readdirSync(path.join(releasedDatabases, version))) {
    const packed = readFileSync(path.join(releasedDatabases, version, name))
    writeFileSync(path.join(folder, name.replace(/\.gz$/, '')), gunzipSync(packed))
  }
  return { folder, databaseUrl: `file:${path.join(folder, 'etcdscope.db')}` }
}
