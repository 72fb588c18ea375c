import { limitAllocator } from './limitAllocator.mjs'
import { projectDir } from './project.mjs'
import { printLine, stopWithNpm } from './runStep.mjs'
import { startFromCheckout } from './startFromCheckout.mjs'

/** `npm start` and `npm run collector`. Relative paths in settings are resolved from the project directory. */

limitAllocator(process.argv.slice(2))
// Without `--`, npm keeps a flag as a setting of its own. The demo would then start instead of the named cluster.
const keptByNpm = ['context', 'kubeconfig', 'endpoints'].find((flag) => process.env[`npm_config_${flag}`] !== undefined)
if (keptByNpm !== undefined) {
  printLine(`etcdscope: npm did not pass on --${keptByNpm}. Put -- before the flags: npm start -- --${keptByNpm} …`)
  printLine(`PowerShell can drop that --. There, run: node scripts/etcdscope.mjs --${keptByNpm} …`)
  process.exit(2)
}
// This is how npm passes on `npm start --no-open`.
if (['', 'false'].includes(process.env.npm_config_open ?? 'true')) process.env.ETCDSCOPE_NO_OPEN = '1'
stopWithNpm()
process.chdir(projectDir)
await startFromCheckout(process.argv.slice(2))
