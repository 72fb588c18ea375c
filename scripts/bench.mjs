import { existsSync, readdirSync } from 'node:fs'
import { prepare } from './prepare.mjs'
import { at, projectDir, typeScriptLoader } from './project.mjs'
import { main, printLine, runStep, ScriptError } from './runStep.mjs'

/** `npm run bench [name…]`: runs `tests/bench/<name>.bench.ts` for each name, or every benchmark. */
const wanted = process.argv.slice(2)

await main(async () => {
  await prepare({ webUi: true })
  const files = existsSync(at('tests/bench'))
    ? readdirSync(at('tests/bench'))
        .filter((file) => file.endsWith('.bench.ts'))
        .sort()
    : []
  const chosen = files.filter((file) => wanted.length === 0 || wanted.some((name) => file.startsWith(name)))
  if (chosen.length === 0) throw new ScriptError(`tests/bench has no benchmark named ${wanted.join(' or ')}.`)
  for (const file of chosen) {
    printLine(`\n${file}`)
    const { code } = await runStep(process.execPath, [...typeScriptLoader, at('tests/bench', file)], {
      cwd: projectDir,
    })
    if (code !== 0) process.exitCode = 1
  }
})
