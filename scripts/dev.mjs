import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { prepare } from './prepare.mjs'
import { at, projectDir } from './project.mjs'
import { main, printLine, quietEnv, stopForwardingSignals, stopWithNpm } from './runStep.mjs'
import { serverBundle, serverBundleStamp } from './serverBundle.mjs'

/** `npm run dev`: Next.js reloads `app/`. A change to the server code in `lib/` restarts every process. */

/** @type {import('node:child_process').ChildProcess | undefined} */
let server

async function stopServer() {
  if (server === undefined || server.exitCode !== null || server.signalCode !== null) return
  server.kill('SIGTERM')
  await once(server, 'exit')
}

/** @param {import('esbuild').BuildResult} result */
async function restart({ errors }) {
  // esbuild has printed the errors, and builds again after the next change.
  if (errors.length > 0) return
  if (server !== undefined) printLine('The server code changed. Restarting.')
  rmSync(at(serverBundleStamp), { force: true })
  await stopServer()
  const args = ['--enable-source-maps', at('dist/etcdscope.js'), 'serve', '--dev', ...process.argv.slice(2)]
  server = spawn(process.execPath, args, { cwd: projectDir, env: quietEnv, stdio: 'inherit' })
}

stopWithNpm()
await main(async () => {
  await prepare({ webUi: false })
  stopForwardingSignals()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => stopServer().then(() => process.exit()))
  const { context } = await import('esbuild')
  const bundler = await context({
    ...serverBundle,
    plugins: [...(serverBundle.plugins ?? []), { name: 'restart', setup: (build) => build.onEnd(restart) }],
  })
  await bundler.watch()
})
