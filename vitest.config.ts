import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'

/**
 * Files run side by side, three of those with real processes also on two cores: they wait more than they work. Those in
 * the browser measure what they see, and run alone.
 */
const processes = { pool: 'forks' as const, hookTimeout: 120_000 }

export default defineConfig({
  // As tsconfig.json has it: `@/lib/…` from anywhere.
  resolve: { alias: { '@': fileURLToPath(new URL('.', import.meta.url)) } },
  test: {
    projects: [
      {
        extends: true,
        // Files of one worker share their modules: loading them anew for each file took twice the time of the tests.
        test: {
          name: 'unit',
          include: ['tests/unit/**/*.test.{ts,tsx}'],
          testTimeout: 10_000,
          maxWorkers: 2,
          isolate: false,
        },
      },
      {
        extends: true,
        // The store's own tests once more, on the other engine; what alters rows by hand says nothing new there.
        test: {
          name: 'postgresql',
          include: [
            'reading',
            'append',
            'heldRows',
            'differences',
            'members',
            'resync',
            'alerts',
            'sweeps',
            'clustersAtOnce',
            'samples',
          ]
            .map((name) => `tests/unit/store/${name}.test.ts`)
            .concat(
              ['asKubernetesMeans', 'derivation'].map((name) => `tests/unit/workloads/${name}.test.ts`),
              'tests/postgresql/*.test.ts',
            ),
          globalSetup: 'tests/support/postgresqlSetup.ts',
          testTimeout: 60_000,
          maxWorkers: 2,
          isolate: false,
        },
      },
      {
        extends: true,
        test: { name: 'simulation', include: ['tests/simulation/**/*.test.ts'], testTimeout: 120_000, maxWorkers: 2 },
      },
      {
        extends: true,
        test: {
          name: 'integration',
          include: ['tests/integration/**/*.test.ts'],
          testTimeout: 120_000,
          maxWorkers: 3,
          ...processes,
        },
      },
      {
        extends: true,
        test: { name: 'e2e', include: ['tests/e2e/**/*.test.ts'], testTimeout: 120_000, maxWorkers: 1, ...processes },
      },
    ],
  },
})
