import { prepare, prepareWebUi } from './prepare.mjs'
import { main, stopForwardingSignals } from './runStep.mjs'

/**
 * Builds what has changed in this checkout, then runs etcdscope in the same process. The web UI is the slow step, so it
 * is built only when the command is about to serve it. Wrong flags, settings and connections are reported before that.
 */
export function startFromCheckout(args) {
  return main(async () => {
    await prepare({ webUi: false, testTools: false })
    stopForwardingSignals()
    const { run } = await import('../dist/etcdscope.js')
    await run(args, { buildWebUi: () => main(() => prepareWebUi({ useBasePath: true })).then(stopForwardingSignals) })
  })
}
