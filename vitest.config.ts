import { availableParallelism } from 'node:os'
import { defineConfig, type TestUserConfig } from 'vitest/config'
import { prepareEnvironment } from './tests/support/environment.ts'
import { FileOrder } from './tests/support/fileOrder.ts'
import { requirementTags } from './tests/support/requirements.ts'
import { waitLimitMs } from './tests/support/until.ts'

prepareEnvironment(process.env)

const isLongRun = process.env.ETCDSCOPE_TEST_LONG === '1'
/** `.ci/install` provides neither Citus nor QEMU, so their tests run only on request. */
const optionalFiles = ['citus', 'lab']
  .filter((name) => process.env[`ETCDSCOPE_TEST_${name.toUpperCase()}`] !== '1')
  .map((name) => `**/${name}*.long.test.ts`)

const suite = (name: string, options: TestUserConfig) => ({
  extends: true as const,
  test: {
    name,
    include: [`tests/${name}/**/*.test.{ts,tsx}`],
    exclude: isLongRun ? optionalFiles : ['**/*.long.test.ts'],
    ...options,
  },
})

/** These suites are bound by CPU. */
const inProcess = { maxWorkers: '100%', sequence: { groupOrder: 1 } }
/**
 * The product measures slowness in real time, so these suites run after the others, with at most one file for each core.
 * tests/support/network/freePorts.ts has port ranges for eight workers.
 */
const withPrograms = { maxWorkers: Math.min(8, availableParallelism()), sequence: { groupOrder: 2 } }

const timeoutMs = 300_000

/** Like the tag of a program, it keeps a file out of `npm test`. */
const exhaustiveTag = { name: 'exhaustive', description: 'Runs in the complete run, and not in the gate.' }
const slowTag = { name: 'slow', description: 'Takes more than about a second.' }
const replayTag = { name: 'replay', description: 'Is slow, and only computes on recorded data.', timeout: 900_000 }
const gateTag = { name: 'gate', description: 'Uses real programs, and is part of `npm test -- --gate`.' }

export default defineConfig({
  test: {
    tags: [exhaustiveTag, slowTag, replayTag, gateTag, ...requirementTags()],
    // A worker keeps its modules, because loading them takes longer than many files run.
    isolate: false,
    setupFiles: ['tests/support/eachFile.ts'],
    sequence: { sequencer: FileOrder },
    // Vite's module runner reads every import through a getter, which slows CPU-bound tests down by about a sixth.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // tsx is not used, because it redefines the name of every closure, which costs a fifth of the CPU time.
    execArgv: ['--import', new URL('tests/support/typeScriptLoader.mjs', import.meta.url).href],
    // A timeout only stops a test that hangs. It must not fail a test on a slow or busy machine.
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    expect: { poll: { timeout: waitLimitMs } },
    projects: [
      suite('smoke', inProcess),
      suite('unit', inProcess),
      suite('simulation', inProcess),
      suite('postgresql', { ...withPrograms, globalSetup: 'tests/postgresql/globalSetup.mjs' }),
      suite('integration', withPrograms),
      suite('e2e', withPrograms),
      suite('systems', withPrograms),
      suite('acceptance', isLongRun ? { fileParallelism: false } : withPrograms),
    ],
  },
})
