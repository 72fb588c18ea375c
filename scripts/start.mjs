import { projectDir } from './project.mjs'
import { stopWithNpm } from './runStep.mjs'
import { startFromCheckout } from './startFromCheckout.mjs'

/** `npm start` and `npm run collector`. Relative paths in settings are resolved from the project directory. */
stopWithNpm()
process.chdir(projectDir)
await startFromCheckout(process.argv.slice(2))
