import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { requestedBasePath } from './basePath.mjs'
import { nodeVersionError } from './checkNode.mjs'
import { inputsHash, isFresh, writeStamp } from './inputsHash.mjs'
import { ensureInstalled } from './install.mjs'
import { adaptManifest } from './packedManifest.mjs'
import { at, bin, projectDir } from './project.mjs'
import { repairableStep } from './repairableStep.mjs'
import { printLine, quietEnv, runRequiredStep, ScriptError, StepError, seconds } from './runStep.mjs'
import { serverBuilds, serverBundleStamp } from './serverBundle.mjs'
import { stepFailure } from './stepFailure.mjs'

const projectSettings = ['package.json', 'package-lock.json', 'tsconfig.json']
const serverInputs = ['lib', 'prisma', ...projectSettings]
/** The import rules keep the web UI from loading any other module of `lib`. */
const webUiModules = ['lib/contract', 'lib/core', 'lib/format']
const webUiInputs = [
  'app',
  'public',
  ...webUiModules,
  'instrumentation-client.ts',
  'next.config.js',
  'postcss.config.mjs',
  ...projectSettings,
]

/**
 * Installs and builds what a checkout needs. Each step runs only if its inputs have changed.
 *
 * @param {{ webUi: boolean, useBasePath?: boolean, testTools?: boolean }} options `webUi` adds the Next.js production
 * build, which is the slow step. `useBasePath` applies ETCDSCOPE_BASE_PATH, which tests and benchmarks ignore.
 * `testTools` requires the linters and test tools.
 */
export async function prepare({ webUi, useBasePath = false, testTools = true }) {
  const error = nodeVersionError()
  if (error !== null) throw new ScriptError(error)
  // This restores package.json after `npm pack`, even if that was interrupted.
  adaptManifest(at('package.json'), 'checkout')
  await ensureInstalled({ testTools })
  await ensureBuilt(
    { name: 'prisma', stamp: 'lib/store/generated/.inputs', hash: inputsHash(['prisma', 'package-lock.json']) },
    generatePrismaClient,
  )
  await ensureBuilt(
    { name: 'server', stamp: serverBundleStamp, hash: inputsHash([...serverInputs, 'scripts/serverBundle.mjs']) },
    bundleServer,
  )
  if (webUi) await prepareWebUi({ useBasePath })
}

/**
 * The last step of {@link prepare}, for a caller that has run the others.
 *
 * @param {{ useBasePath: boolean }} options
 */
export async function prepareWebUi({ useBasePath }) {
  const basePath = useBasePath ? await requestedBasePath() : ''
  const hash = `${inputsHash(webUiInputs)}${basePath}`
  const stamp = '.next/etcdscope-inputs'
  const isFirst = !existsSync(at('.next/BUILD_ID'))
  if (isFirst) rmSync(at(stamp), { force: true })
  await ensureBuilt({ name: 'web-ui', stamp, hash, leftovers: ['.next/cache'] }, () =>
    runRequiredStep('Building the web UI', process.execPath, [bin('next/dist/bin/next'), 'build'], {
      cwd: projectDir,
      env: { ...quietEnv, NODE_ENV: 'production', ETCDSCOPE_BASE_PATH: basePath, UI_FIRST_BUILD: String(isFirst) },
    }),
  )
}

/**
 * @param {{ name: string, stamp: string, hash: string, leftovers?: string[] }} step
 * @param {() => Promise<void>} build
 */
function ensureBuilt({ stamp, hash, ...step }, build) {
  return repairableStep({ ...step, isCurrent: isFresh(stamp, hash) }, async () => {
    await build()
    writeStamp(stamp, hash)
  })
}

async function generatePrismaClient() {
  // The PostgreSQL schema differs only in its provider and output directory.
  const derived = at('lib/store/generated/postgresql.prisma')
  const source = at('prisma/sqlite/schema.prisma')
  mkdirSync(dirname(derived), { recursive: true })
  const text = readFileSync(source, 'utf8').replace('provider = "sqlite"', 'provider = "postgresql"')
  writeFileSync(derived, text.replace('../../lib/store/generated/sqlite', './postgresql'))
  const steps = Object.entries({ SQLite: source, PostgreSQL: derived }).map(([engine, schema]) =>
    runRequiredStep(
      `Generating the Prisma client for ${engine}`,
      process.execPath,
      [bin('prisma/build/index.js'), 'generate', '--schema', schema],
      // Without this variable, Prisma downloads a schema engine that `generate` never runs. That fails behind a firewall.
      { cwd: projectDir, env: { ...quietEnv, PRISMA_SCHEMA_ENGINE_BINARY: process.execPath } },
    ),
  )
  // Both must end before a failure is reported, or one would outlive the script.
  await Promise.allSettled(steps)
  await Promise.all(steps)
}

async function bundleServer() {
  const startedMs = performance.now()
  const { build, stop } = await import('esbuild')
  const results = await Promise.all(serverBuilds.map((options) => build({ ...options, metafile: true }))).catch(
    (error) => {
      // esbuild reports no signal. An error without a list of build errors means that its helper process has ended.
      if (error.errors !== undefined || !/^The service (was stopped|is no longer running)/.test(error.message))
        throw error
      throw new StepError(stepFailure('Bundling the server', { code: 1, signal: 'SIGKILL', output: '' }))
    },
  )
  // The server runs in this process later. Without `stop`, esbuild's helper process would run as long as the server.
  await stop()
  const written = results.flatMap(({ metafile }) => Object.keys(metafile.outputs)).map((file) => basename(file))
  for (const file of readdirSync(at('dist'))) if (!written.includes(file)) rmSync(at('dist', file), { recursive: true })
  printLine(`Bundling the server: ${seconds(performance.now() - startedMs)}`)
}
