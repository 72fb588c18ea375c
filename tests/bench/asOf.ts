import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { program } from '../support/processes/programs'
import { processesUnder, totalPssMiB } from './measure'
import type { Figure } from './scenario'
import { rounds } from './settings'
import { inTurn, pick, type Version } from './versions'

interface Database {
  readonly version: Version
  readonly env: Record<string, string>
}

/** Times `as-of` with kubectl from its start to its end. The memory is that of both programs. */
export async function asOfFigures(title: string, databases: readonly Database[], at: string, namespace: string) {
  // The commit of a comparison can be older than the command.
  const measured = databases.filter(({ version }) => existsSync(path.join(version.checkout, 'lib/asOf')))
  const subject = `${title}: as-of${measured.length < databases.length ? ' (only the checkout)' : ''}`
  const figures: Figure[] = []
  for (const [name, flags] of Object.entries({ "one namespace's Pods": ['-n', namespace], 'all Pods': ['-A'] })) {
    const runs = await inTurn(measured, rounds, (database) => listPods(database, at, flags))
    figures.push(
      { name: `${subject}, ${name}`, unit: 's', rounds: pick(runs, ({ seconds }) => seconds) },
      { name: `${subject}, peak memory for ${name}`, unit: 'MiB', rounds: pick(runs, ({ peak }) => peak) },
    )
  }
  return figures
}

async function listPods({ version, env }: Database, at: string, flags: readonly string[]) {
  const line = [path.join(version.checkout, 'dist/etcdscope.js'), 'as-of', at, '--', program('kubectl'), 'get', 'pods']
  const startedMs = performance.now()
  const child = spawn(process.execPath, [...line, ...flags], { cwd: path.dirname(line[0]), env })
  const outputs = Promise.all([text(child.stdout), text(child.stderr)])
  const ended = once(child, 'exit').then(() => (performance.now() - startedMs) / 1000)
  let peak = 0
  while (await Promise.race([ended.then(() => false), sleep(100, true)])) {
    try {
      peak = Math.max(peak, totalPssMiB(processesUnder(child.pid)) || 0)
    } catch (error) {
      // A process has ended between two reads.
      if (!['ENOENT', 'ESRCH'].includes(error.code)) throw error
    }
  }
  const [out, err] = await outputs
  if (child.exitCode !== 0 || !out.includes('READY')) throw new Error(`as-of listed no Pods: ${err}`)
  return { seconds: await ended, peak }
}
