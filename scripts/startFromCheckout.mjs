import { prepare } from './prepare.mjs'
import { main, stopForwardingSignals } from './runStep.mjs'

/** Prepares what changed in this checkout, then becomes the program itself. */
export function startFromCheckout(args) {
  return main(async () => {
    await prepare({ webUi: showsBuiltPages(args), useBasePath: true })
    stopForwardingSignals()
    const { run } = await import('../dist/etcdscope.js')
    await run(args)
  })
}

/** Only `serve`, which is also what runs without a command, shows pages; its `--dev` builds them itself. */
function showsBuiltPages(args) {
  if (args.includes('--dev') || args.some((argument) => argument.endsWith('collector'))) return false
  const words = args.filter((argument) => !argument.startsWith('-'))
  return words.every((word) => ['serve', 'all', 'web'].includes(word)) && process.env.ETCDSCOPE_ROLE !== 'collector'
}
