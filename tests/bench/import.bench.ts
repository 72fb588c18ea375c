import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { median } from '../../lib/core/median'
import { program as installed } from '../support/processes/programs'
import { report } from './measure'
import { openMetrics } from './openMetrics'

/**
 * Compares `import-metrics` with `promtool tsdb create-blocks-from openmetrics` on a day of metrics from three members.
 * The programs run alternately, and the times include their startup.
 */

const rounds = 3
const scrapes = 5_760
const scrapeSeconds = 15
const fromSeconds = Date.UTC(2026, 0, 5) / 1_000

const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-import-'))
const file = path.join(folder, 'metrics.txt')
const program = path.resolve(import.meta.dirname, '../../dist/etcdscope.js')

function seconds(command: string, args: readonly string[], env: NodeJS.ProcessEnv = process.env): number {
  const fromMs = performance.now()
  execFileSync(command, args, { env, stdio: 'ignore' })
  return (performance.now() - fromMs) / 1_000
}

function bytesIn(directory: string): number {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, entry) => sum + statSync(path.join(entry.parentPath, entry.name)).size, 0)
}

try {
  const { text, samples } = openMetrics({
    members: 3,
    scrapes,
    scrapeSeconds,
    fromSeconds,
    names: (name) => name.startsWith('etcd_'),
  })
  writeFileSync(file, text)
  const promtool = installed('promtool')
  const took = Array.from({ length: rounds }, (_, round) => {
    const env = { ...process.env, DATABASE_URL: `file:${path.join(folder, `${round}.db`)}` }
    const ours = seconds(process.execPath, [program, 'import-metrics', file, '--cluster', 'prod'], env)
    const blocks = path.join(folder, `blocks-${round}`)
    return { ours, theirs: seconds(promtool, ['tsdb', 'create-blocks-from', 'openmetrics', file, blocks]) }
  })
  const ours = median(took.map((one) => one.ours)) ?? Number.NaN
  const theirs = median(took.map((one) => one.theirs)) ?? Number.NaN
  const met = report(
    'speed of import-metrics over promtool’s',
    theirs / ours,
    '×',
    { bound: 1, sense: 'at least' },
    `${samples} samples, s: ${ours.toFixed(1)} and ${theirs.toFixed(1)}`,
  )
  const each = (bytes: number) => bytes / samples
  const own = each(statSync(path.join(folder, '0.db')).size)
  const blocks = each(bytesIn(path.join(folder, 'blocks-0')))
  const isSmall = report(
    'disk space of a sample over Prometheus’',
    own / blocks,
    '×',
    { bound: 1.5, sense: 'at most' },
    `${own.toFixed(1)} and ${blocks.toFixed(1)} bytes`,
  )
  process.exitCode = met && isSmall ? 0 : 1
} finally {
  rmSync(folder, { recursive: true, force: true })
}
