import { prepare } from './prepare.mjs'
import { main, stopForwardingSignals } from './runStep.mjs'

/** Builds what has changed in this checkout, then runs etcdscope in the same process. */
export function startFromCheckout(args) {
  return main(async () => {
    await prepare({ webUi: needsWebUi(args), useBasePath: true })
    stopForwardingSignals()
    const { run } = await import('../dist/etcdscope.js')
    await run(args)
  })
}

/** Only `connect` and `serve`, the default, need the production build. With `--dev`, Next.js builds pages on demand. */
function needsWebUi(args) {
  if (args[0] === 'connect') return true
  if (args.includes('--dev') || args.some((argument) => argument.endsWith('collector'))) return false
  const positionals = args.filter((argument) => !argument.startsWith('-'))
  return (
    positionals.every((positional) => ['serve', 'all', 'web'].includes(positional)) &&
    process.env.ETCDSCOPE_ROLE !== 'collector'
  )
}
