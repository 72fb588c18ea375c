import { prepare } from './prepare.mjs'
import { at, projectDir, typeScriptLoader } from './project.mjs'
import { main, runStep } from './runStep.mjs'

/** `npm run screens` takes a screenshot of every screen, for reviewing a visual change. */
await main(async () => {
  await prepare({ webUi: true })
  const { code } = await runStep(process.execPath, [...typeScriptLoader, at('tests/bench/screens.ts')], {
    cwd: projectDir,
  })
  process.exitCode = code
})
