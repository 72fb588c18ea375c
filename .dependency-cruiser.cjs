/** The modules that each module of lib may import. ARCHITECTURE.md describes their responsibilities. */
const may = {
  core: [],
  config: ['core', 'contract', 'http'],
  contract: ['core'],
  etcd: ['core', 'config', 'contract'],
  apiserver: ['core', 'config'],
  kubernetes: ['core', 'contract'],
  applications: ['core', 'contract', 'kubernetes'],
  store: ['core', 'config', 'contract'],
  workloads: ['core', 'contract', 'kubernetes', 'store'],
  audit: ['core', 'contract', 'kubernetes', 'store'],
  format: ['core', 'contract'],
  live: ['core', 'contract', 'store'],
  http: ['core', 'contract'],
  collector: [
    'core',
    'config',
    'contract',
    'etcd',
    'apiserver',
    'kubernetes',
    'applications',
    'store',
    'live',
    'workloads',
    'audit',
  ],
  access: ['core', 'config', 'contract', 'store'],
  query: ['core', 'config', 'contract', 'store', 'access', 'kubernetes', 'applications', 'live', 'http', 'audit'],
  archive: [
    'core',
    'config',
    'contract',
    'etcd',
    'kubernetes',
    'applications',
    'store',
    'collector',
    'workloads',
    'audit',
  ],
  alerts: ['core', 'config', 'contract', 'kubernetes', 'applications', 'store', 'access', 'query', 'live', 'format'],
  simulation: ['core', 'etcd'],
  demo: ['core', 'config', 'etcd', 'kubernetes', 'simulation'],
}
const layers = Object.entries(may).map(([layer, allowed]) => ({
  name: `${layer}-imports-only-downward`,
  severity: 'error',
  comment: `lib/${layer} may import ${allowed.join(', ') || 'nothing else of lib'}`,
  from: { path: `^lib/${layer}/` },
  to: { path: '^(lib|app|tests|scripts)/', pathNot: `^lib/(${[layer, ...allowed].join('|')})/` },
}))

/** The layers of lib/kubernetes. A value is decoded and redacted before it is described. */
const mayInKubernetes = {
  decode: [],
  redact: ['decode'],
  kinds: ['decode'],
  describe: ['decode', 'redact'],
  restore: ['decode', 'describe', 'redact'],
}
const kubernetesLayers = Object.entries(mayInKubernetes).map(([layer, allowed]) => ({
  name: `kubernetes-${layer}-imports-only-downward`,
  severity: 'error',
  comment: `lib/kubernetes/${layer} may import ${allowed.join(', ') || 'nothing else of lib/kubernetes'}`,
  from: { path: `^lib/kubernetes/${layer}/` },
  to: { path: '^lib/kubernetes/', pathNot: `^lib/kubernetes/(${[layer, ...allowed].join('|')})/` },
}))

module.exports = {
  forbidden: [
    ...layers,
    ...kubernetesLayers,
    {
      name: 'routes-are-thin',
      severity: 'error',
      comment: 'A route only parses, authorizes and calls a handler.',
      from: { path: '^app/.*route\\.ts$|^app/api/' },
      to: { path: '^lib/', pathNot: '^lib/(core|contract|http|access|query|live|alerts)/' },
    },
    {
      name: 'screens-know-only-the-contract',
      severity: 'error',
      comment: 'Browser code may import only types from server modules.',
      from: { path: '^app/', pathNot: '^app/api/|/route\\.ts$' },
      to: { path: '^lib/', pathNot: '^lib/(contract|core|format)/', dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'screens-load-no-schemas',
      severity: 'error',
      comment: 'Browser code imports values from lib/contract/plain.ts, and loads schemas on demand.',
      from: { path: '^(app|lib/format)/', pathNot: '^app/api/|/route\\.ts$' },
      to: {
        path: '^lib/contract/',
        pathNot: '^lib/contract/(plain|access/permissions|api/(constants|pages|routes))\\.ts$',
        dynamic: false,
        dependencyTypesNot: ['type-only'],
      },
    },
    {
      name: 'only-the-store-knows-the-database',
      severity: 'error',
      comment: 'Callers use the store interface and do not depend on a database engine.',
      from: { path: '^(lib|app)/', pathNot: '^lib/store/' },
      to: { path: 'node_modules/(@photostructure|@prisma|prisma|pg)/' },
    },
    {
      name: 'the-command-line-is-on-top',
      severity: 'error',
      comment: 'lib/cli is the top layer, so no other module imports it.',
      from: { path: '^(lib|app)/', pathNot: '^lib/cli/' },
      to: { path: '^lib/cli/' },
    },
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
    {
      name: 'product-does-not-import-tests',
      severity: 'error',
      from: { path: '^(lib|app)/' },
      to: { path: '^tests/' },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^(\\.next|dist|lib/store/generated)/' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      extensions: ['.ts', '.tsx', '.mjs', '.js', '.json'],
      conditionNames: ['import', 'require', 'node', 'default'],
    },
  },
}
