/**
 * Each folder has one job and imports only downward. The table is ARCHITECTURE.md's; a rule that fails here
 * means that a line lives in the wrong room.
 */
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
  words: ['core', 'contract'],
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
  alerts: ['core', 'config', 'contract', 'kubernetes', 'applications', 'store', 'access', 'query', 'live', 'words'],
  simulation: ['core', 'etcd'],
  demo: ['core', 'config', 'etcd', 'kubernetes', 'simulation'],
}
const rooms = Object.entries(may).map(([room, allowed]) => ({
  name: `${room}-imports-only-downward`,
  severity: 'error',
  comment: `lib/${room} may import ${allowed.join(', ') || 'nothing else of lib'}`,
  from: { path: `^lib/${room}/` },
  to: { path: '^(lib|app|tests|scripts)/', pathNot: `^lib/(${[room, ...allowed].join('|')})/` },
}))

/** Within `kubernetes`: bytes become objects before anything is said of them, and Secrets go before that. */
const mayInKubernetes = {
  decode: [],
  redact: ['decode'],
  kinds: ['decode'],
  describe: ['decode', 'redact'],
  restore: ['decode', 'describe', 'redact'],
}
const kubernetesRooms = Object.entries(mayInKubernetes).map(([room, allowed]) => ({
  name: `kubernetes-${room}-imports-only-downward`,
  severity: 'error',
  comment: `lib/kubernetes/${room} may import ${allowed.join(', ') || 'nothing else of lib/kubernetes'}`,
  from: { path: `^lib/kubernetes/${room}/` },
  to: { path: '^lib/kubernetes/', pathNot: `^lib/kubernetes/(${[room, ...allowed].join('|')})/` },
}))

module.exports = {
  forbidden: [
    ...rooms,
    ...kubernetesRooms,
    {
      name: 'routes-are-thin',
      severity: 'error',
      comment: 'a route parses, authorises, calls, answers; it composes nothing',
      from: { path: '^app/.*route\\.ts$|^app/api/' },
      to: { path: '^lib/', pathNot: '^lib/(core|contract|http|access|query|live|alerts)/' },
    },
    {
      name: 'screens-know-only-the-contract',
      severity: 'error',
      comment: 'what the browser loads must not pull in the server; types may come from anywhere',
      from: { path: '^app/', pathNot: '^app/api/|/route\\.ts$' },
      to: { path: '^lib/', pathNot: '^lib/(contract|core|words)/', dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'screens-load-no-schemas',
      severity: 'error',
      comment: 'what they need at run time stands in lib/contract/plain.ts; a schema may be loaded when it is used',
      from: { path: '^(app|lib/words)/', pathNot: '^app/api/|/route\\.ts$' },
      to: {
        path: '^lib/contract/',
        pathNot: '^lib/contract/(plain|pages|rights|routes|words)\\.ts$',
        dynamic: false,
        dependencyTypesNot: ['type-only'],
      },
    },
    {
      name: 'only-the-store-knows-the-database',
      severity: 'error',
      comment: 'PostgreSQL comes second without touching a caller',
      from: { path: '^(lib|app)/', pathNot: '^lib/store/' },
      to: { path: 'node_modules/(@photostructure|@prisma|prisma|pg)/' },
    },
    {
      name: 'the-command-line-is-on-top',
      severity: 'error',
      comment: 'it calls every room and no room calls it',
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
