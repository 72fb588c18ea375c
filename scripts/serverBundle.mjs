import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { at, projectDir } from './project.mjs'

/**
 * Declares that our modules have no side effects. Otherwise a thread that imports one name from an `index.ts` would
 * load every module that the index re-exports, and build all their schemas.
 *
 * @type {import('esbuild').Plugin}
 */
const skipUnusedModules = {
  name: 'skip-unused-modules',
  setup(build) {
    build.onResolve({ filter: /^(\.|@\/)/ }, ({ path, resolveDir }) => {
      if (resolveDir.startsWith(at('node_modules'))) return undefined
      const base = path.startsWith('@/') ? at(path.slice(2)) : join(resolveDir, path)
      const file = [`${base}.ts`, join(base, 'index.ts')].find(existsSync)
      return file === undefined ? undefined : { path: file, sideEffects: file.endsWith('withoutEval.ts') }
    })
  },
}

/**
 * The esbuild options for the programs in `dist/`. Only our own code is bundled. Packages load from node_modules.
 *
 * @type {import('esbuild').BuildOptions}
 */
export const serverBundle = {
  absWorkingDir: projectDir,
  entryPoints: {
    etcdscope: 'lib/cli/main.ts',
    collector: 'lib/runtime/collectorMain.ts',
    alerts: 'lib/runtime/alertsMain.ts',
    demo: 'lib/demo/main.ts',
    writer: 'lib/runtime/writerThread.ts',
    lua: 'lib/workloads/scripts/luaThreadMain.ts',
    store: 'lib/store/threads/main.ts',
    postgresql: 'lib/store/sql/engine/postgresql/thread.ts',
    basePathSetting: 'lib/config/basePathSetting.ts',
  },
  outdir: at('dist'),
  bundle: true,
  packages: 'external',
  platform: 'node',
  format: 'esm',
  // A command loads only the code that it uses.
  splitting: true,
  plugins: [skipUnusedModules],
  target: 'node20',
  sourcemap: true,
  logLevel: 'warning',
}

export const serverBundleStamp = 'dist/.inputs'
