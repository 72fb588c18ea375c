import { z } from 'zod'
import { alertRuleInput, channelInput, grant, quietHours } from '../contract'
import { healthWords } from '../core/healthRule'
import { redactionDefaultNames, redactionDefaults } from '../core/redactionRule'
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
  caFile: may(text, 'CA certificate used to verify the members.', 'system CAs'),
  certFile: may(text, 'Client certificate for mTLS.'),
  keyFile: may(text, 'Private key of the client certificate.'),
  serverName: may(text, 'Name to verify in the server certificate, if it differs from the endpoint host.'),
  insecureSkipVerify: may(z.boolean(), 'Disables verification of the server certificate.', 'false'),
})

const auth = z.strictObject({
  user: text.describe('An etcd user with read permission on the entire keyspace.'),
  password: may(text, 'Password of the etcd user. Prefer `passwordFile` or `passwordEnv`.'),
  passwordFile: may(text, 'File that contains the password.'),
  passwordEnv: may(text, 'Environment variable that contains the password.'),
})

const timeouts = z.strictObject({
  answer: may(
    quantity,
    'How long to wait for a member to respond to a poll.',
    '4 times the recent latency, from 2s to 10s',
  ),
})

const intervals = z.strictObject({
  status: may(quantity, 'How often to poll member status.', '1s'),
  metrics: may(quantity, 'How often to scrape member metrics.', '5s'),
  hash: may(quantity, 'How often to compare the data hashes of the members.', '3 min'),
  commit: may(
    quantity,
    'How often to commit changes while a cluster is busy. Longer saves CPU and disk writes.',
    '500ms',
  ),
})

const redactedPath = z.strictObject({
  resource: may(text, 'The kind of object to redact the field in. Set this or `keyPrefix`.'),
  keyPrefix: may(text, 'The key prefix to redact the field under. Set this or `resource`.'),
  path: text.describe('Field path in kubectl, jq or JSON Pointer syntax.'),
})

const defaults = z.strictObject(
  Object.fromEntries(
    redactionDefaultNames.map((name) => [name, may(z.boolean(), `Redacts ${redactionDefaults[name]}.`, 'true')]),
  ),
)

const redact = z.strictObject({
  defaults: may(defaults, 'Built-in rules. Set one to `false` to turn it off.'),
  keyPrefixes: may(list, 'Redacts all values under these key prefixes.'),
  resources: may(list, 'Redacts all objects of these kinds.'),
  credentialConfigMaps: may(
    z.boolean(),
    'Redacts ConfigMaps that have an entry that looks like a credential.',
    'false',
  ),
  paths: may(z.array(redactedPath).min(1).max(100), 'Individual fields to redact.'),
})

const kubernetes = z.strictObject({
  kubeconfig: may(text, 'Path of the kubeconfig file.'),
  context: may(text, 'The kubeconfig context to use.', 'the current context'),
  inCluster: may(z.boolean(), 'Uses the service account of the Pod that etcdscope runs in.', 'false'),
})

const keptFor = (what: string) => may(quantity, `How long to keep ${what}, from 1h to 100y.`, 'forever')
const retention = z.strictObject({
  heartbeats: keptFor('leases, endpoints and no-op writes'),
  events: keptFor('Events'),
  status: keptFor('status changes'),
  configuration: keptFor('configuration changes'),
  maxDatabaseSize: may(
    quantity,
    'Database size limit. Above it, the oldest heartbeats are removed first, then events, status and configuration.',
    'no limit',
  ),
})
export type ConfigRetention = z.infer<typeof retention>

const audit = z.strictObject({
  logFile: may(text, 'Audit log file to follow. Log rotation is supported.'),
  keep: may(quantity, 'How long to keep audit requests, from 1h to 100y.', '90d'),
  addresses: may(
    z.enum(addressRules),
    'How much of each client IP address to store: all of it, its network (10.1.2.0/24) or nothing.',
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
  name: z
    .string()
    .regex(clusterNamePattern, `a name of ${clusterNameRule}`)
    .describe(`Unique cluster name (${clusterNameRule} characters).`),
  endpoints: may(list, 'Client URLs of the members. One of `endpoints`, `discoverySrv` and `kubernetes` is required.'),
  discoverySrv: may(text, 'Domain whose DNS SRV records list the members.'),
  discoverySrvName: may(text, 'SRV service name suffix, for domains with several clusters.'),
  kubernetes: may(
    kubernetes,
    'Connection to the Kubernetes API server. If `endpoints` is also set, it is used only to discover custom resource kinds.',
  ),
  tls: may(tls, 'TLS settings for https endpoints.'),
  auth: may(auth, 'Credentials for etcd authentication.'),
  labels: may(labels, 'Labels for grouping and filtering clusters, such as `environment: production`.'),
  metricsUrls: may(list, 'Base URLs at which the members serve `/metrics`.', 'the endpoints'),
  intervals: may(intervals, 'Polling and commit intervals.'),
  timeouts: may(timeouts, 'Polling timeouts.'),
  kubernetesPrefixes: may(
    z.array(z.string().min(1).max(256)),
    'Prefixes under which Kubernetes stores objects. Secrets under these prefixes are redacted.',
    '/registry',
  ),
  redact: may(redact, 'Data to redact in addition to Secret values.'),
  retention: may(retention, 'Retention policy for this cluster. It replaces the top-level `retention`.'),
  audit: may(audit, 'Ingestion of the API server audit log.'),
})

const alerts = z.strictObject({
  interval: may(
    quantity,
    'Maximum time between rule evaluations. Rules are also evaluated when their data changes.',
    '5s',
  ),
  rules: may(z.array(alertRuleInput).max(500), 'Rules in addition to the built-in ones. They are read-only in the UI.'),
  /** Checked once the files and variables that hold their secrets are read. */
  channels: may(
    z.array(z.record(z.string(), z.unknown())).max(100),
    'Notification channels. They are read-only in the UI.',
  ),
  allowPrivateTargets: may(z.boolean(), 'Allows channels to send to any private address.', 'false'),
  allowTargets: may(
    z
      .array(z.string().regex(/^[A-Za-z0-9*._:/-]{1,253}$/, 'a host, an address or a network such as 10.0.0.0/8'))
      .max(100),
    'Non-public hosts, IP addresses and networks that channels may send to.',
  ),
  caFile: may(text, 'Additional CA certificate used to verify notification receivers.'),
  externalUrl: may(z.url({ protocol: /^https?$/ }).max(500), 'Base URL for links in notifications.', '`externalUrl`'),
})

const sessions = z.strictObject({
  idle: may(quantity, 'A session expires after this period of inactivity.', '7d'),
  max: may(quantity, 'Maximum session lifetime.', '30d'),
})

const oidc = z.strictObject({
  issuer: z
    .url({ protocol: /^https?$/ })
    .describe('Issuer URL of the identity provider. It must serve `/.well-known/openid-configuration`.'),
  clientId: text.describe('Client ID registered with the identity provider.'),
  clientSecret: may(text, 'Client secret. Prefer `clientSecretFile` or `clientSecretEnv`.'),
  clientSecretFile: may(text, 'File that contains the client secret.'),
  clientSecretEnv: may(text, 'Environment variable that contains the client secret.'),
  scopes: may(list, 'Scopes to request.', 'openid, profile, email'),
  groupsClaim: may(text, 'Claim that lists the groups of a user, such as `realm_access.roles`.', 'groups'),
  name: may(text, 'Provider name shown on the sign-in button.', 'the issuer host name'),
})

const proxyIdentity = z.strictObject({
  userHeader: text.describe('Header that contains the user name, such as `X-Forwarded-User`.'),
  groupsHeader: may(text, 'Header that contains a comma-separated list of groups.'),
})

const groupGrant = z.strictObject({
  group: text.describe('Group name at the identity provider or proxy. `*` matches all users.'),
  role: grant.shape.role,
  clusters: may(z.array(text).min(1), 'Limits access to these clusters.', 'all'),
  namespaces: may(z.array(text).min(1), 'Limits access to these namespaces.', 'all'),
})

const access = z.strictObject({
  signIn: may(z.boolean(), 'Requires sign-in even if the web UI is reachable only from localhost.', 'false'),
  openMetrics: may(z.boolean(), 'Serves `/metrics` without authentication.', 'false'),
  sessions: may(sessions, 'Session lifetimes.'),
  oidc: may(oidc, 'Single sign-on (SSO) with OpenID Connect.'),
  proxyIdentity: may(proxyIdentity, 'Authentication by a reverse proxy listed in `trustedProxies`.'),
  groups: may(
    z.array(groupGrant).min(1).max(500),
    'Maps OIDC and proxy groups to roles. The first matching group applies. Users with no matching group are denied access.',
  ),
})

const healthCheck = z
  .strictObject({
    field: may(
      z
        .string()
        .regex(/^\.?[\w-]+(\[\*\])?(\.[\w-]+(\[\*\])?)*$/, 'a path such as status.state or status.tasks[*].state'),
      'A path in the object, such as `status.state` or `status.tasks[*].state`.',
    ),
    condition: may(text, 'The type of a condition. Its status is compared.'),
    in: may(
      z.array(z.union([z.string(), z.number(), z.boolean()])).min(1),
      'Values that match. Case is ignored.',
      'any value of a field, or True',
    ),
    health: z.enum(healthWords).describe('The health if this check matches.'),
    reason: may(
      z.string().regex(/^[\w./-]{1,80}$/, 'one word of up to 80 characters'),
      'The reason to show.',
      "the value, or the condition's reason",
    ),
  })
  .refine(
    ({ field, condition }) => (field === undefined) !== (condition === undefined),
    'a check with either field or condition',
  )
const healthRule = z.strictObject({
  group: z
    .string()
    .regex(
      /^(\*|[a-z0-9-]+)(\.[a-z0-9-]+)+$/,
      'the API group of a custom resource without a version, such as example.com',
    )
    .describe('An API group. `*.example.com` matches its subgroups.'),
  kinds: may(
    z.array(z.string().regex(/^[A-Z]\w*$/, 'a kind as objects write it, such as Widget')).min(1),
    'Kinds in that group.',
    'all',
  ),
  checks: may(z.array(healthCheck).max(100), 'The first check that matches decides. Otherwise the conventions apply.'),
  ignoreConditions: may(list, 'Condition types that do not affect health.'),
  omitsZeroCounts: may(z.boolean(), 'Treats missing ready and available replica counts as zero.', 'false'),
})

export const configFile = z.strictObject({
  clusters: z.array(configCluster).min(1).describe('Clusters to watch.'),
  alerts: may(alerts, 'Alert rules and notification channels.'),
  health: may(z.array(healthRule).max(500), 'Health rules for custom resources.'),
  access: may(access, 'Authentication and authorization.'),
  externalUrl: may(
    list,
    'URLs at which users reach the web UI, for example through a proxy. The first is used in links.',
    '`host` and `port`',
  ),
  trustedProxies: may(
    list,
    'IP addresses or networks of reverse proxies. `X-Forwarded-*` headers from other clients are ignored.',
    'none',
  ),
  tls: may(
    z.strictObject({
      certFile: text.describe(
        'Server certificate, followed by its intermediate certificates. It is reloaded when it changes.',
      ),
      keyFile: text.describe('Private key of the server certificate.'),
    }),
    'Serves HTTPS instead of HTTP.',
  ),
  secretKeyFile: may(
    text,
    'File with the encryption keys for channel secrets, one per line. The first key encrypts, and all keys decrypt.',
    'a key generated in the data directory',
  ),
  host: may(text, 'Address to listen on.', '127.0.0.1'),
  port: may(z.number().int().min(0).max(65_535), 'Port to listen on.', '4380'),
  databaseUrl: may(
    text,
    'Database location: `file:PATH` for SQLite, or a `postgresql://` URL.',
    'depends on the [installation](../getting-started/installation.md)',
  ),
  role: may(z.enum(['all', 'web', 'collector']), 'Which components this instance runs.', 'all'),
  retention: may(retention, 'Retention policy for recorded changes. If set, it is read-only in the UI.'),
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
  defaults: Object.keys(defaults.shape),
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
