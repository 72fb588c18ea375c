import { splitList } from '../config/clusters/scopeSettings'
import type { ConfigCluster } from '../config/schema/clusterSchema'
import { badRequest } from '../core/errors'
import type { CommandSpec, ParsedValues } from './command'
import { visibleText } from './terminal/visibleText'

/** The flags with which `connect` and `doctor` describe a connection. */

const file = (help: string) => ({ value: 'FILE', completes: 'file', help }) as const

export const connectionOptions = {
  context: { value: 'NAME', help: 'kubeconfig context of the cluster' },
  kubeconfig: file('kubeconfig to read instead of KUBECONFIG or ~/.kube/config'),
  'api-only': { help: 'do not use port forwards, Pod logs or Prometheus' },
  'metrics-urls': { value: 'URLS', isList: true, help: "the members' metrics ports, separated by commas" },
  endpoints: { value: 'URLS', isList: true, help: 'etcd endpoints for a direct connection, separated by commas' },
  cacert: file("CA certificate that verifies etcd's members"),
  cert: file('client certificate for etcd'),
  key: file('key of the client certificate'),
  'insecure-skip-tls-verify': { help: "do not verify etcd's certificate" },
  user: { value: 'NAME', help: 'etcd user, or NAME:PASSWORD' },
  'password-file': file("file that contains the etcd user's password"),
  include: {
    value: 'PREFIXES',
    isList: true,
    help: "use only these key prefixes, separated by commas ('' for all keys)",
  },
} as const satisfies CommandSpec['options']

type Given = ParsedValues<{ readonly options: typeof connectionOptions }>

const flags: Readonly<Record<string, string>> = {
  caFile: 'cacert',
  certFile: 'cert',
  keyFile: 'key',
  tls: 'cacert or --cert',
  passwordFile: 'password-file',
  metricsUrls: 'metrics-urls',
}
const tlsFlags = ['cacert', 'cert', 'key', 'insecure-skip-tls-verify'] as const
const authFlags = ['user', 'password-file'] as const

/** Maps the key of a setting to the flag that set it, for errors. */
export const flagOfSetting = (key: string) => `--${flags[key] ?? key}`

/** Reads the settings without the clusters, so that a saved cluster that no longer loads does not get in the way. */
export async function installationOf(given: NodeJS.ProcessEnv) {
  const { readSettings } = await import('../runtime/readSettings')
  const { settings, env } = readSettings({ ...given, ETCDSCOPE_DEMO: '1' })
  return { dataDir: settings.dataDir, databaseUrl: settings.savedClustersDatabaseUrl ?? settings.databaseUrl, env }
}

/** Returns the entry of a configuration file that the flags describe. */
export async function wantedCluster(given: Given, env: NodeJS.ProcessEnv): Promise<Omit<ConfigCluster, 'name'>> {
  const { localPath } = await import('../config/file/namedFile')
  const { endpoints, 'metrics-urls': metricsUrls, 'insecure-skip-tls-verify': skipsVerify } = given
  const strayAuth = endpoints === undefined && authFlags.find((flag) => given[flag])
  if (strayAuth) throw badRequest(strayAuth, `--${strayAuth} needs --endpoints.`)
  const strayTls = endpoints === undefined && !metricsUrls && tlsFlags.find((flag) => given[flag])
  if (strayTls) throw badRequest(strayTls, `--${strayTls} needs --endpoints or --metrics-urls.`)
  const [caFile, certFile, keyFile, passwordFile] = [given.cacert, given.cert, given.key, given['password-file']].map(
    (path) => (path ? localPath(path, process.cwd()) : undefined),
  )
  const [, user, password] = /^([^:]+)(?::(.+))?$/s.exec(given.user ?? '') ?? []
  if ((given.user || passwordFile) && (!user || !password === !passwordFile)) {
    throw badRequest('user', 'Use --user NAME with --password-file, or --user NAME:PASSWORD.')
  }
  const tls = { caFile, certFile, keyFile, insecureSkipVerify: skipsVerify || undefined }
  return {
    ...((endpoints === undefined || given.context || given.kubeconfig) && {
      kubernetes: await chosenContext(given, env),
    }),
    ...(endpoints !== undefined && { endpoints: [endpoints] }),
    ...(Object.values(tls).some(Boolean) && { tls }),
    ...(user && { auth: { user, password, passwordFile } }),
    ...(given.include !== undefined && { scope: { include: splitList(given.include) } }),
    ...(metricsUrls && { metricsUrls: metricsUrls.split(/[\s,]+/).filter(Boolean) }),
  }
}

/** The current context applies only to a file that the user named. The default file's could be any cluster. */
async function chosenContext(given: Record<'context' | 'kubeconfig', string | undefined>, env: NodeJS.ProcessEnv) {
  const { localContexts } = await import('../runtime/connect/localContexts')
  const all = localContexts(env, given.kubeconfig)
  const found = all.find(({ context, isCurrent }) =>
    given.context ? context === given.context : given.kubeconfig && isCurrent,
  )
  if (found !== undefined) return { kubeconfig: found.kubeconfig, context: found.context }
  if (all.length === 0)
    throw badRequest('context', 'No kubeconfig with a context was found. Use --kubeconfig or --endpoints.')
  const list = all
    .map(({ context, isCurrent }) => `\n  ${visibleText(context)}${isCurrent ? ' (current)' : ''}`)
    .join('')
  const missing = given.context ? `There is no context named ${visibleText(given.context)}. ` : ''
  throw badRequest('context', `${missing}Choose one of these with --context:${list}`)
}
