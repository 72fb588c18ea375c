/**
 * Prints the table of docs/development/benchmarks.md, or with `compare REF` runs the checkout beside a commit. The table
 * goes to the standard output, and everything else to the standard error.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { availableParallelism, cpus, totalmem } from 'node:os'
import path from 'node:path'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { scenarios } from './scenarios'
import { tableHeader } from './table'
import { buildVersion } from './versions'

const args = process.argv.slice(2)
const isComparison = args[0] === 'compare'
const names = args.slice(isComparison ? 2 : 0)
if ((isComparison && args.length < 2) || names.some((name) => !Object.hasOwn(scenarios, name))) {
  console.error(`Usage: npm run bench [compare REF] [${Object.keys(scenarios).join('|')}]…`)
  process.exit(2)
}
const commit = isComparison ? buildVersion(args[1]).name : undefined

/** Each scenario has its own process group, so that a crash neither ends the run nor leaves load behind for the next. */
async function runScenario(name: string): Promise<boolean> {
  const command = [...process.execArgv, path.join(import.meta.dirname, 'scenarioProcess.ts'), name, commit ?? '']
  const child = spawn(process.execPath, command, { detached: true, stdio: ['ignore', 'inherit', 'inherit'] })
  const endGroup = () => {
    try {
      process.kill(-child.pid, 'SIGTERM')
    } catch {
      // All its processes have exited.
    }
  }
  process.once('exit', endGroup)
  const [code] = await once(child, 'exit')
  process.off('exit', endGroup)
  endGroup()
  return code === 0
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1))
const machine = `${availableParallelism()} cores (${cpus()[0].model}), ${Math.round(totalmem() / 1024 ** 3)} GiB`
console.error(`${machine}, Node.js ${process.versions.node}, etcd ${(await etcdBinary('3.5')).version}\n`)
console.log(tableHeader(commit))
for (const name of names.length > 0 ? names : Object.keys(scenarios)) {
  const startedMs = performance.now()
  const hasPassed = await runScenario(name)
  console.error(
    `${name} ${hasPassed ? 'took' : 'FAILED after'} ${Math.round((performance.now() - startedMs) / 1000)} s`,
  )
  if (!hasPassed) process.exitCode = 1
}
