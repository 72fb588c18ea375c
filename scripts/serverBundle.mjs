import { existsSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { inputsHash } from './inputsHash.mjs'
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
 * Bundles the libraries that most threads load, and that consist of many ES modules. Loading zod file by file takes
 * twice the time, and 8 MiB more in each thread.
 *
 * @type {import('esbuild').Plugin}
 */
const bundleCommonLibraries = {
  name: 'bundle-common-libraries',
  setup(build) {
    if (build.initialOptions.packages !== 'external') return
    build.onResolve({ filter: /^(zod|diff|cborg|lossless-json|lru-cache|luxon|@exodus\/bytes)(\/|$)/ }, ({ path }) => ({
      path: fileURLToPath(import.meta.resolve(path)),
    }))
  },
}

export const sourceHash = () => inputsHash(['lib', 'package-lock.json']).slice(0, 16)

/**
 * Tells the programs which source they were built from. As a plugin, it reads the source only for a build.
 *
 * @type {import('esbuild').Plugin}
 */
const defineSourceHash = {
  name: 'define-source-hash',
  setup({ initialOptions }) {
    initialOptions.define = { 'process.env.BUNDLED_SOURCE_HASH': JSON.stringify(sourceHash()) }
  },
}

const kubernetesClient = at('node_modules/@kubernetes/client-node')

/**
 * `KubeConfig` imports the generated API and its HTTP client, which take over 20 MiB and which we never call. This
 * bundles the files of the Kubernetes client that are used, and replaces those imports.
 *
 * @type {import('esbuild').Plugin}
 */
const skipGeneratedKubernetesApi = {
  name: 'skip-generated-kubernetes-api',
  setup(build) {
    build.onResolve({ filter: /^@kubernetes\/client-node\/dist\// }, ({ path }) => ({ path: at('node_modules', path) }))
    build.onResolve({ filter: /^(undici|\.\/gen\/index\.js)$/ }, ({ resolveDir }) =>
      resolveDir.startsWith(kubernetesClient) ? { path: 'api', namespace: 'unused' } : undefined,
    )
    build.onLoad({ filter: /./, namespace: 'unused' }, () => ({
      contents: 'export let createConfiguration, ServerConfiguration, AppsV1Api, CoreV1Api, Agent, ProxyAgent',
    }))
    // From `dist`, an import of the client's own dependencies would find another version than the client has asked for.
    build.onResolve({ filter: /^[^.]/ }, ({ path, resolveDir }) => {
      const isNested =
        resolveDir.startsWith(kubernetesClient) && existsSync(join(kubernetesClient, 'node_modules', path))
      if (!isNested || build.initialOptions.packages !== 'external') return undefined
      return { errors: [{ text: `${path} must be at the top level of node_modules. Run npm dedupe.` }] }
    })
  },
}

/**
 * Prisma imports its query compiler as a module of base64 text, which a thread would keep twice and forever (4 MiB).
 * This writes the compiler to a binary file that all builds share. Prisma passes `wasm` to `Buffer.from`, which calls
 * `valueOf`, so the bytes are garbage once they are compiled.
 *
 * @type {import('esbuild').Plugin}
 */
const readQueryCompilerFromFile = {
  name: 'read-query-compiler-from-file',
  setup(build) {
    build.onResolve({ filter: /^@prisma\/client\/.*\.wasm-base64\.mjs$/ }, ({ path }) => ({
      path: basename(path, '-base64.mjs'),
      namespace: 'compiler-module',
    }))
    build.onLoad({ filter: /./, namespace: 'compiler-module' }, ({ path }) => ({
      contents: `import { readFileSync } from 'node:fs'
        import file from '${path}'
        export const wasm = { valueOf: () => readFileSync(new URL(file, import.meta.url)) }`,
    }))
    build.onResolve({ filter: /\.wasm$/, namespace: 'compiler-module' }, ({ path }) => ({
      path,
      namespace: 'compiler',
    }))
    build.onLoad({ filter: /./, namespace: 'compiler' }, ({ path }) => {
      // The server can run in this process later, so an import would keep the text too.
      const source = readFileSync(at('node_modules/@prisma/client/runtime', `${path}-base64.mjs`), 'utf8')
      const [, base64] = source.split('"')
      return { contents: Buffer.from(base64, 'base64'), loader: 'file' }
    })
  },
}

/**
 * The esbuild options for the programs in `dist/`. Packages load from node_modules, unless a plugin bundles them.
 *
 * @type {import('esbuild').BuildOptions}
 */
export const serverBundle = {
  absWorkingDir: projectDir,
  entryPoints: {
    etcdscope: 'lib/cli/main.ts',
    collector: 'lib/runtime/collectorMain.ts',
    alerts: 'lib/runtime/alertsMain.ts',
    largeValues: 'lib/runtime/largeValuesMain.ts',
    demo: 'lib/demo/main.ts',
    writer: 'lib/runtime/writerThread.ts',
    lua: 'lib/workloads/scripts/luaThreadMain.ts',
    store: 'lib/store/threads/main.ts',
    verify: 'lib/store/sql/chain/verifyThreadMain.ts',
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
  plugins: [
    defineSourceHash,
    skipUnusedModules,
    bundleCommonLibraries,
    skipGeneratedKubernetesApi,
    readQueryCompilerFromFile,
  ],
  // Every thread keeps its source in memory. Names are not shortened, so stack traces stay readable.
  minifyWhitespace: true,
  lineLimit: 200,
  target: 'node26',
  sourcemap: true,
  logLevel: 'warning',
}

const { collector, alerts, ...otherPrograms } = /** @type {Record<string, string>} */ (serverBundle.entryPoints)

/**
 * Nothing runs these entry points. They make esbuild split the alert engine into several files. Parsing a file takes
 * nine times its size, and glibc does not return that memory from a thread's own arena.
 */
const partsOfAlerts = {
  'alerts-kubernetes': 'lib/kubernetes/index.ts',
  'alerts-recorders': 'lib/history/analysis/runRecorders.ts',
}

/**
 * `serverBundle` in separate builds. Within one build, a program that uses an `index.ts` loads all that any other program
 * uses from it. The collector and the alert engine would each build every schema of the API, which takes 5 MiB.
 *
 * @type {import('esbuild').BuildOptions[]}
 */
export const serverBuilds = [
  { ...serverBundle, entryPoints: otherPrograms },
  { ...serverBundle, entryPoints: { collector }, chunkNames: 'collector-[name]-[hash]' },
  { ...serverBundle, entryPoints: { alerts, ...partsOfAlerts }, chunkNames: 'alerts-[name]-[hash]' },
]

export const serverBundleStamp = 'dist/.inputs'
