import { z } from 'zod'
import { alertRuleInput, channelInput, grant, quietHours } from '../contract'
import { clusterNamePattern, clusterNameRule, labelNamePattern, maxLabelChars } from './clusterDefaults'
import { addressRules } from './settings'

/**
 * The YAML file as people write it. Strict: an unknown key is a mistake that must not pass in silence. Descriptions and
 * defaults are what `docs/reference/configuration.md` is made of; defaults are applied where the settings are read.
 */
const text = z.string().min(1)
/** One text is a list of one. */
const list = z.preprocess((written) => (typeof written === 'string' ? [written] : written), z.array(text).min(1))
/** A duration or a size, read by lib/core/quantity. YAML makes a number of one without its unit. */
const quantity = z.preprocess((written) => (typeof written === 'number' ? String(written) : written), text)

/** An optional key, with what it means and what holds where it is absent, in words. */
function may<T extends z.ZodType>(schema: T, description: string, absent?: string): z.ZodOptional<T> {
  return schema.optional().meta({ description, ...(absent === undefined ? {} : { default: absent }) })
}

const tls = z.strictObject({
  caFile: may(text, "certificate of the authority that signed the members' certificates", "the system's authorities"),
  certFile: may(text, "the client's certificate"),
  keyFile: may(text, "the client's key"),
  serverName: may(text, "the name in the members' certificate, where it is not their host"),
  insecureSkipVerify: may(z.boolean(), "the members' certificate is not checked", 'false'),
})

const auth = z.strictObject({
  user: text.describe('a user who may read the whole keyspace'),
  password: may(text, 'its password; better outside of the file, by one of the next two'),
  passwordFile: may(text, 'a file that holds the password'),
  passwordEnv: may(text, 'an environment variable that holds the password'),
})

const timeouts = z.strictObject({
  answer: may(
    quantity,
    'how long a member may take to answer before it counts as down',
    'four times what it took lately, 2s to 10s',
  ),
})

const intervals = z.strictObject({
  status: may(quantity, 'how often members are asked for their state', '1s'),
  metrics: may(quantity, 'how often their metrics are read', '5s'),
  hash: may(quantity, 'how often their contents are compared', '3 min'),
})

const redactedPath = z.strictObject({
  resource: may(text, 'in objects of this kind'),
  keyPrefix: may(text, 'in values under this prefix'),
  path: text.describe('a path as in kubectl, jq or a JSON pointer'),
})

const redact = z.strictObject({
  keyPrefixes: may(list, 'all values under these prefixes'),
  resources: may(list, 'all objects of these kinds'),
  credentialConfigMaps: may(z.boolean(), 'ConfigMaps with an entry that looks like a credential', 'false'),
  paths: may(z.array(redactedPath).min(1).max(100), 'single fields'),
})

const kubernetes = z.strictObject({
  kubeconfig: may(text, 'the file with its address and credentials'),
  context: may(text, 'a context of that file', 'its current one'),
  inCluster: may(z.boolean(), 'the apiserver of the pod that this runs in', 'false'),
})

const keptFor = (what: string) => may(quantity, `how long ${what} are kept, from 1h to 100y`, 'forever')
const retention = z.strictObject({
  heartbeats: keptFor('leases, endpoints and rewrites without a difference'),
  events: keptFor('Events'),
  status: keptFor('changes of status'),
  configuration: keptFor('changes of configuration'),
  maxDatabaseSize: may(quantity, 'beyond it the oldest of the first class above goes first', 'no limit'),
})
export type ConfigRetention = z.infer<typeof retention>

const audit = z.strictObject({
  logFile: may(text, 'a file that the apiserver writes, followed through its rotations'),
  keep: may(quantity, 'how long requests are kept, from 1h to 100y', '90d'),
  addresses: may(
    z.enum(addressRules),
    'what is stored of the addresses that requests come from: all, the network (10.1.2.0/24) or nothing',
    'whole',
  ),
})

/** YAML makes numbers and truth values of many a label. */
const labelValue = z.preprocess(
  (written) => (typeof written === 'number' || typeof written === 'boolean' ? String(written) : written),
  z
    .string()
    .trim()
    .regex(/^[^,\p{Cc}]+$/u, 'one line without a comma')
    .max(maxLabelChars),
)
const labels = z.record(
  z.string().regex(labelNamePattern, 'a name of letters, digits, ".", "_", "/" and "-", at most 63'),
  labelValue,
)

export const configCluster = z.strictObject({
  name: z.string().regex(clusterNamePattern, `a name of ${clusterNameRule}`).describe(clusterNameRule),
  endpoints: may(list, 'all members; this, `discoverySrv` or `kubernetes` is needed'),
  discoverySrv: may(text, 'a domain whose SRV records name the members'),
  discoverySrvName: may(text, 'which cluster of that domain'),
  kubernetes: may(kubernetes, 'its apiserver; beside `endpoints` it only names the kinds of custom resources'),
  tls: may(tls, 'for endpoints with https'),
  auth: may(auth, "where etcd's own authentication is on"),
  labels: may(labels, 'such as `environment: production`: the overview groups and narrows by them'),
  metricsUrls: may(list, 'where `/metrics` is served', 'the endpoints'),
  intervals: may(intervals, 'how often members are asked'),
  timeouts: may(timeouts, 'how long they may take'),
  kubernetesPrefixes: may(
    z.array(z.string().min(1).max(256)),
    "prefixes with Kubernetes' layout of keys; Secrets under them are redacted",
    '/registry',
  ),
  redact: may(redact, 'what must not be stored beside the values of Secrets'),
  retention: may(retention, 'for this cluster, instead of what stands at the top'),
  audit: may(audit, "its apiserver's audit log; see docs/guides/auditing.md"),
})

const alerts = z.strictObject({
  interval: may(quantity, 'rules are evaluated when something moves that they read, and at least this often', '5s'),
  rules: may(z.array(alertRuleInput).max(500), 'rules beside the built-in ones; read-only on screen'),
  /** Checked once the files and variables that hold their secrets are read. */
  channels: may(z.array(z.record(z.string(), z.unknown())).max(100), 'receivers of notifications; read-only on screen'),
  allowPrivateTargets: may(z.boolean(), 'channels may reach every private address', 'false'),
  allowTargets: may(
    z
      .array(z.string().regex(/^[A-Za-z0-9*._:/-]{1,253}$/, 'a host, an address or a network such as 10.0.0.0/8'))
      .max(100),
    'hosts, addresses and networks that channels may reach beside public ones',
  ),
  caFile: may(text, "certificate of an authority of receivers' certificates, beside the public ones"),
  externalUrl: may(
    z.url({ protocol: /^https?$/ }).max(500),
    'the address in links of messages, where it is another than `externalUrl`',
    '`externalUrl`',
  ),
})

const sessions = z.strictObject({
  idle: may(quantity, 'one that was not used for this long ends', '7d'),
  max: may(quantity, 'each ends after this long', '30d'),
})

const oidc = z.strictObject({
  issuer: z
    .url({ protocol: /^https?$/ })
    .describe('address of the provider, under which `/.well-known/openid-configuration` lies'),
  clientId: text.describe('as etcdscope is registered there'),
  clientSecret: may(text, 'better outside of the file, by one of the next two'),
  clientSecretFile: may(text, 'a file that holds the secret'),
  clientSecretEnv: may(text, 'an environment variable that holds the secret'),
  scopes: may(list, 'what the provider is asked for', 'openid, profile, email'),
  groupsClaim: may(text, 'where it tells the groups of a user, such as `realm_access.roles`', 'groups'),
  name: may(text, 'what stands on the button: "Sign in with …"', 'the host of the issuer'),
})

const proxyIdentity = z.strictObject({
  userHeader: text.describe('header in which the proxy names the user, such as `X-Forwarded-User`'),
  groupsHeader: may(text, 'header with their groups, separated by commas'),
})

const groupGrant = z.strictObject({
  group: text.describe('its name at the provider; `*`: everybody'),
  role: grant.shape.role,
  clusters: may(z.array(text).min(1), 'these alone', 'all'),
  namespaces: may(z.array(text).min(1), 'these alone', 'all'),
})

const access = z.strictObject({
  signIn: may(z.boolean(), 'people have to sign in also where only this machine reaches the pages', 'false'),
  openMetrics: may(z.boolean(), '`/metrics` needs no token', 'false'),
  sessions: may(sessions, 'how long people stay signed in'),
  oidc: may(oidc, 'people sign in at a provider that speaks OpenID Connect'),
  proxyIdentity: may(proxyIdentity, 'a proxy of `trustedProxies` has signed people in'),
  groups: may(
    z.array(groupGrant).min(1).max(500),
    'what the members of a group may do who come from either; the first that fits counts, and who is in none is refused',
  ),
})

export const configFile = z.strictObject({
  clusters: z.array(configCluster).min(1).describe('what is watched'),
  alerts: may(alerts, 'rules and where notifications go'),
  access: may(access, 'who may sign in, and how'),
  externalUrl: may(
    list,
    'the address under which people open the pages, behind a proxy or in a cluster; of several the first stands in links',
    '`host` and `port`',
  ),
  trustedProxies: may(
    list,
    'proxies in front, as addresses or networks: only their `X-Forwarded-…` headers count',
    'none',
  ),
  secretKeyFile: may(
    text,
    'a file with the keys that encrypt the secrets of channels, one a line, the first of which encrypts',
    'a key in the data folder',
  ),
  host: may(text, 'the address on which the pages are served', '127.0.0.1'),
  port: may(z.number().int().min(0).max(65_535), 'their port', '4380'),
  databaseUrl: may(text, 'where the record lies', 'file:./data/etcdscope.db'),
  role: may(z.enum(['all', 'web', 'collector']), 'which part runs here', 'all'),
  retention: may(retention, 'how long the record is kept; read-only on screen'),
})

export type ConfigFile = z.infer<typeof configFile>
export type ConfigCluster = z.infer<typeof configCluster>

/** Known keys by the path's last name, so that a mistyped key can be answered with the one that was meant. */
export const knownKeys: Readonly<Record<string, readonly string[]>> = {
  '': Object.keys(configFile.shape),
  clusters: Object.keys(configCluster.shape),
  tls: Object.keys(tls.shape),
  auth: Object.keys(auth.shape),
  intervals: Object.keys(intervals.shape),
  timeouts: Object.keys(timeouts.shape),
  redact: Object.keys(redact.shape),
  kubernetes: Object.keys(kubernetes.shape),
  paths: Object.keys(redactedPath.shape),
  alerts: Object.keys(alerts.shape),
  access: Object.keys(access.shape),
  sessions: Object.keys(sessions.shape),
  oidc: Object.keys(oidc.shape),
  proxyIdentity: Object.keys(proxyIdentity.shape),
  groups: Object.keys(groupGrant.shape),
  rules: Object.keys(alertRuleInput.shape),
  channels: Object.keys(channelInput.shape),
  quietHours: Object.keys(quietHours.shape),
  retention: Object.keys(retention.shape),
}
