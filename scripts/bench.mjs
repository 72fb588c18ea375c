import { prepare } from './prepare.mjs'
import { at, projectDir, typeScriptLoader } from './project.mjs'
import { main, runStep } from './runStep.mjs'

/** `npm run bench [compare REF] [name…]` builds the checkout and runs `tests/bench/main.ts`. */
await main(async () => {
  await prepare({ webUi: true })
  const command = [...typeScriptLoader, at('tests/bench/main.ts'), ...process.argv.slice(2)]
  const { code } = await runStep(process.execPath, command, { cwd: projectDir })
  if (code !== 0) process.exitCode = 1
})
