/** Runs one scenario for `main.ts`, and prints its rows. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { scenarios } from './scenarios'
import { tableRow } from './table'
import { buildVersion, thisCheckout } from './versions'

const [name, commit] = process.argv.slice(2)
const versions = commit ? [buildVersion(commit), thisCheckout] : [thisCheckout]
const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-bench-'))
const cleanups: (() => unknown)[] = []
process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
// The default action would skip the exit handlers, which stop the started programs.
process.once('SIGTERM', () => process.exit(1))

async function measure(): Promise<void> {
  const scenario = await scenarios[name]()
  const figures = scenario({ versions, folder, defer: (cleanup) => cleanups.unshift(cleanup) })
  for await (const figure of figures) console.log(tableRow(figure))
}

function fail(error: unknown): void {
  console.error(error)
  process.exitCode = 1
}

await measure().catch(fail)
for (const cleanup of cleanups) await Promise.resolve().then(cleanup).catch(fail)
process.exit()
