import { z } from 'zod'
import { redactionDefaultNames, redactionDefaults } from '../core/redactionRule'
import { clusterNamePattern, clusterNameRule, labelNamePattern, maxLabelChars } from './clusterDefaults'
import { list, may, quantity, text } from './schemaParts'
import { addressRules } from './settings'

const tls = z.strictObject({
  caFile: may(text, 'CA certificate used to verify the members.', 'system CAs'),
  certFile: may(text, 'Client certificate for mTLS.'),
  keyFile: may(text, 'Private key of the client certificate.'),
  serverName: may(text, 'Name to verify in the server certificate, if it differs from the endpoint host.'),
  insecureSkipVerify: may(z.boolean(), 'Disables verification of the server certificate.', 'false'),
})

const auth = z.strictObject({
  user: text.describe('An etcd user with read permission on the entire keyspace, or on the prefixes in `scope`.'),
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

const scope = z.strictObject({
  include: may(list, 'Records only keys under these prefixes.', 'all keys'),
  exclude: may(list, 'Does not record keys under these prefixes.'),
  namespaces: may(list, 'Records only Kubernetes objects in these namespaces.', 'all keys'),
  excludeNamespaces: may(list, 'Does not record Kubernetes objects in these namespaces.'),
})

const kubernetes = z.strictObject({
  kubeconfig: may(text, 'Path of the kubeconfig file.'),
  context: may(text, 'The kubeconfig context to use.', 'the current context'),
  inCluster: may(z.boolean(), 'Uses the service account of the Pod that etcdscope runs in.', 'false'),
})

const keptFor = (what: string) => may(quantity, `How long to keep ${what}, from 1h to 100y.`, 'forever')
export const retention = z.strictObject({
  heartbeats: keptFor('heartbeats, such as Lease renewals, Endpoints and no-op writes'),
  events: keptFor('Kubernetes Events'),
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

/** YAML parses many label values as numbers or booleans. */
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
  scope: may(scope, 'Records only [part of the cluster](../operations/scope.md).'),
  redact: may(redact, 'Data to redact in addition to Secret values.'),
  retention: may(retention, 'Retention policy for this cluster. It replaces the top-level `retention`.'),
  audit: may(audit, 'Ingestion of the API server audit log.'),
})

export type ConfigCluster = z.infer<typeof configCluster>

/** The keys of each section of a cluster, for suggestions after a typing mistake. */
export const clusterKeys = {
  clusters: Object.keys(configCluster.shape),
  tls: Object.keys(tls.shape),
  auth: Object.keys(auth.shape),
  intervals: Object.keys(intervals.shape),
  timeouts: Object.keys(timeouts.shape),
  scope: Object.keys(scope.shape),
  redact: Object.keys(redact.shape),
  defaults: Object.keys(defaults.shape),
  kubernetes: Object.keys(kubernetes.shape),
  paths: Object.keys(redactedPath.shape),
  retention: Object.keys(retention.shape),
}
