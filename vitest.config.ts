import { getPriority } from 'node:os'
import { defineConfig, type TestUserConfig } from 'vitest/config'
import { prepareEnvironment } from './tests/support/environment.ts'
import { FileOrder } from './tests/support/fileOrder.ts'
import { requirementTags } from './tests/support/requirements.ts'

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
/** Their servers and browsers keep a core busy for each file. More workers would only keep more of them running. */
const withBusyProcesses = { maxWorkers: '100%', sequence: { groupOrder: 2 } }
/** These suites often wait for other processes, so they use more workers than there are cores. */
const withProcesses = { maxWorkers: 4, sequence: { groupOrder: 3 } }

/** The complete run lowers the priority of the in-process tests, which then get a small share of a busy core. */
const timeoutMs = getPriority() > 10 ? 1_800_000 : 300_000

/** Like the tag of a program, each of these keeps a file out of `npm test`. */
const tierTags = [
  { name: 'slow', description: 'Takes more than about three seconds.' },
  { name: 'replay', description: 'Is slow, and does not depend on real time, so it can run at a low priority.' },
]

export default defineConfig({
  test: {
    tags: [...tierTags, ...requirementTags()],
    // A worker keeps its modules, because loading them takes longer than many files run.
    isolate: false,
    sequence: { sequencer: FileOrder },
    // Vite's module runner reads every import through a getter, which slows CPU-bound tests down by about a sixth.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // tsx is not used, because it redefines the name of every closure, which costs a fifth of the CPU time.
    execArgv: ['--import', new URL('tests/support/typeScriptLoader.mjs', import.meta.url).href],
    // A timeout only stops a test that hangs. It must not fail a test on a slow or busy machine.
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    expect: { poll: { timeout: 30_000 } },
    projects: [
      suite('smoke', inProcess),
      suite('unit', inProcess),
      suite('simulation', inProcess),
      suite('postgresql', { ...withBusyProcesses, globalSetup: 'tests/postgresql/globalSetup.mjs' }),
      suite('integration', withProcesses),
      suite('e2e', withBusyProcesses),
      suite('systems', withBusyProcesses),
      suite('acceptance', isLongRun ? { fileParallelism: false } : withProcesses),
    ],
  },
})
