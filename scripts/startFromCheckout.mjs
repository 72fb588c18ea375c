import { existsSync } from 'node:fs'
import { contextWarning } from './contextWarning.mjs'
import { prepare, prepareWebUi } from './prepare.mjs'
import { at } from './project.mjs'
import { main, printLine, stopForwardingSignals } from './runStep.mjs'

/**
 * Builds what has changed in this checkout, then runs etcdscope in the same process. The web UI is the slow step, so it
 * is built only when the command is about to serve it. Wrong flags, settings and connections are reported before that.
 */
export function startFromCheckout(args) {
  return main(async () => {
    const warning = existsSync(at('dist/etcdscope.js')) ? null : contextWarning(args)
    if (warning !== null) printLine(warning)
    await prepare({ webUi: false, testTools: false })
    stopForwardingSignals()
    const { run } = await import('../dist/etcdscope.js')
    await run(args, { buildWebUi: () => main(() => prepareWebUi({ useBasePath: true })).then(stopForwardingSignals) })
  })
}
