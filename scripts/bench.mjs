import { readdirSync } from 'node:fs'
import { prepare } from './prepare.mjs'
import { at, projectDir, typeScriptLoader } from './project.mjs'
import { main, printLine, runStep, ScriptError } from './runStep.mjs'

/**
 * `npm run bench [name…]` runs the benchmarks in `tests/bench` whose names start with a given name, or all of them.
 * `npm run bench compare REF` compares this checkout with a commit.
 */
const wanted = process.argv.slice(2)

async function run(file, ...args) {
  const command = [...typeScriptLoader, at('tests/bench', file), ...args]
  const { code } = await runStep(process.execPath, command, { cwd: projectDir })
  if (code !== 0) process.exitCode = 1
}

await main(async () => {
  await prepare({ webUi: true })
  if (wanted[0] === 'compare') return run('compare/main.ts', ...wanted.slice(1))
  const chosen = readdirSync(at('tests/bench'))
    .filter(
      (file) => file.endsWith('.bench.ts') && (wanted.length === 0 || wanted.some((name) => file.startsWith(name))),
    )
    .sort()
  if (chosen.length === 0) throw new ScriptError(`tests/bench has no benchmark named ${wanted.join(' or ')}.`)
  for (const file of chosen) {
    printLine(`\n${file}`)
    await run(file)
  }
})
