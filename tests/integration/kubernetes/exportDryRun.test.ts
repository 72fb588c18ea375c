// @module-tag etcd
// @module-tag kubernetes

import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { openWorkloadDatabase, recordedChanges, type WorkloadDatabase } from '../../support/history/workloadDatabase'
import { type ControlPlane, startControlPlane } from '../../support/kubernetes/controlPlane'
import { byRun } from '../../support/longRun'
import { runCli } from '../../support/product/runCli'

/**
 * Restores the final state of the captured cluster behind a real API server, and dry-runs the exports of earlier
 * revisions. The API server must accept every object, except those that the export marks as immutable.
 */

const fixture = path.join(import.meta.dirname, '../../fixtures/kubernetes/snapshot.db.gz')
describe('an API server with the captured cluster', () => {
  let plane: ControlPlane
  let record: WorkloadDatabase
  beforeAll(async () => {
    record = await openWorkloadDatabase()
    await record.append(recordedChanges())
    const snapshot = path.join(path.dirname(record.databaseUrl.slice('file:'.length)), 'snapshot.db')
    await writeFile(snapshot, gunzipSync(await readFile(fixture)))
    plane = await startControlPlane({ snapshot })
  })
  afterAll(async () => {
    await plane?.stop()
    await record?.close()
  })

  it.each(byRun(['4500'], ['1500', '4500', '12000']))('accepts the export of revision %s', async (at) => {
    const { out: file } = await runCli(['export', '/registry/', '--at', at], {
      env: { DATABASE_URL: record.databaseUrl },
    })
    const documents = file.split('\n---\n').slice(1)
    expect(documents.length).toBeGreaterThan(150)
    const markedImmutable = documents.filter((one) => one.includes('cannot be changed in place'))
    expect(markedImmutable.length).toBeLessThan(4)
    const accepted = new Set<string>()
    for (const command of ['replace', 'create']) {
      const { out } = await plane.tryKubectl([command, '--dry-run=server', '-o', 'json', '-f', '-'], file)
      for (const name of namesIn(out)) accepted.add(name)
    }
    expect(accepted.size).toBeGreaterThan(150)
    const rejected = documents.filter((one) => !accepted.has(nameOf(one)))
    expect(rejected.map(nameOf).filter((name) => !markedImmutable.map(nameOf).includes(name))).toEqual([])
  })
})

/** Returns `kind/namespace/name` for each object in kubectl's output, which is consecutive objects or one list. */
function namesIn(out: string): string[] {
  const objects = out.split(/\n(?=\{)/).flatMap((text) => (text.trim() === '' ? [] : [JSON.parse(text)]))
  return objects
    .flatMap((one) => one.items ?? [one])
    .map(({ kind, metadata }) => `${kind}/${metadata.namespace ?? ''}/${metadata.name}`)
}

function nameOf(document: string): string {
  const field = (name: string) => new RegExp(`^ *${name}: "?([^"\\n]+)"?$`, 'm').exec(document)?.[1] ?? ''
  const metadata = document.slice(document.indexOf('\nmetadata:'))
  const inMetadata = (name: string) => new RegExp(`^  ${name}: "?([^"\\n]+)"?$`, 'm').exec(metadata)?.[1] ?? ''
  return `${field('kind')}/${inMetadata('namespace')}/${inMetadata('name')}`
}
