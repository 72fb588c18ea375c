import { defineConfig, type TestUserConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { prepareEnvironment } from './tests/support/environment.ts'
import { requirementTags } from './tests/support/requirements.ts'

prepareEnvironment(process.env)

const isLongRun = process.env.ETCDSCOPE_TEST_LONG === '1'

const suite = (name: string, options: TestUserConfig) => ({
  extends: true as const,
  test: {
    name,
    include: [`tests/${name}/**/*.test.{ts,tsx}`],
    exclude: isLongRun ? [] : ['**/*.long.test.ts'],
    ...options,
  },
})

/** These suites are bound by CPU. */
const inProcess = { maxWorkers: '100%', sequence: { groupOrder: 1 } }
/** These suites often wait for other processes, so they use more workers than there are cores. */
const withProcesses = { maxWorkers: 4, sequence: { groupOrder: 2 } }

/** Vitest orders projects by name, which would leave the long PostgreSQL files running alone at the end. */
class PostgresqlFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]) {
    const rank = ({ project }: TestSpecification) => Number(project.name !== 'postgresql')
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b))
  }
}

export default defineConfig({
  test: {
    tags: requirementTags(),
    // A worker keeps its modules, because loading them takes longer than many files run.
    isolate: false,
    sequence: { sequencer: PostgresqlFirst },
    // Vite's module runner reads every import through a getter, which slows CPU-bound tests down by about a sixth.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // tsx is not used, because it redefines the name of every closure, which costs a fifth of the CPU time.
    execArgv: ['--import', new URL('tests/support/typeScriptLoader.mjs', import.meta.url).href],
    // A timeout only stops a test that hangs. It must not fail a test on a slow or busy machine.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 30_000 } },
    projects: [
      suite('unit', inProcess),
      suite('simulation', inProcess),
      suite('postgresql', withProcesses),
      suite('integration', withProcesses),
      suite('e2e', withProcesses),
      suite('acceptance', isLongRun ? { fileParallelism: false } : withProcesses),
    ],
  },
})
