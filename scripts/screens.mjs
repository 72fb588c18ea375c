import { prepare } from './prepare.mjs'
import { at, projectDir, typeScriptLoader } from './project.mjs'
import { main, runStep } from './runStep.mjs'

/** `npm run screens [name…]` takes screenshots of the named screens, or of all, for reviewing a visual change. */
await main(async () => {
  await prepare({ webUi: true })
  const command = [...typeScriptLoader, at('tests/bench/screens.ts'), ...process.argv.slice(2)]
  const { code } = await runStep(process.execPath, command, { cwd: projectDir })
  process.exitCode = code
})
