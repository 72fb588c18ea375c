import { at, projectDir } from './project.mjs'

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
  target: 'node20',
  sourcemap: true,
  logLevel: 'warning',
}

export const serverBundleStamp = 'dist/.inputs'
