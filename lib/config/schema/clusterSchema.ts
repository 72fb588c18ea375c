import { z } from 'zod'
import { correctionValue } from '../../contract/clusters/corrections'
import { logMemberName, logTimeZone } from '../../contract/clusters/etcdLog'
import { linkProblem } from '../../contract/clusters/linkTemplate'
import { kubernetesClients } from '../../contract/history/authors'
import { maxCorrections } from '../../contract/history/correctedPrefixes'
import { isGuarded } from '../../contract/history/presets'
import { redactionDefaultNames, redactionDefaults } from '../../core/cluster/redactionRule'
import { parseJsonPath } from '../../core/json/jsonPath'
import { parseResource } from '../../core/parse/selectors'
import { clusterNamePattern, clusterNameRule, labelNamePattern, maxLabelChars } from '../clusters/clusterDefaults'
import { addressRules } from '../settings'
import { configPrometheus } from './prometheusSchema'
import { list, optionalKey, quantity, text } from './schemaParts'

const tls = z.strictObject({
  caFile: optionalKey(text, 'CA certificate used to verify the members.', 'system CAs'),
  certFile: optionalKey(text, 'Client certificate for mTLS.'),
  keyFile: optionalKey(text, 'Private key of the client certificate.'),
  serverName: optionalKey(text, 'Name to verify in the server certificate, if it differs from the endpoint host.'),
  insecureSkipVerify: optionalKey(z.boolean(), 'Disables verification of the server certificate.', 'false'),
})

const auth = z.strictObject({
  user: text.describe('An etcd user with read permission on the entire keyspace, or on the prefixes in `scope`.'),
  password: optionalKey(text, 'Password of the etcd user. Prefer `passwordFile` or `passwordEnv`.'),
  passwordFile: optionalKey(text, 'File that contains the password.'),
  passwordEnv: optionalKey(text, 'Environment variable that contains the password.'),
})

const routine = z.record(z.string().max(300), z.boolean()).check(({ value, issues }) => {
  for (const [input, isRoutine] of Object.entries(value)) {
    const name = parseResource(input)?.name
    const plurals = name === undefined ? [] : [input, name, `${name}s`, name.replace(/y$/, 'ies')]
    const message =
      name === undefined
        ? 'must be a resource, such as pipelineruns.tekton.dev'
        : isRoutine && plurals.some(isGuarded)
          ? 'controls access, admission or the network, so its changes cannot be routine work'
          : null
    if (message !== null) issues.push({ code: 'custom', path: [input], input, message })
  }
})

const heartbeatField = z
  .string()
  .max(500)
  .refine((field) => parseJsonPath(field) !== null, 'must be a field path, such as data.lastSync')

const heartbeat = z
  .strictObject({
    manager: optionalKey(
      z
        .string()
        .trim()
        .min(1)
        .max(128)
        .refine((name) => !name.includes('*'), 'must be the exact name of a field manager')
        .refine(
          (name) => !kubernetesClients.test(name),
          'is a client that people use. Give the program its own field manager',
        ),
      'For Kubernetes objects, the field manager of the program that writes `fields`.',
    ),
    keyPrefix: optionalKey(
      z.string().min(1).max(2000),
      'For plain keys with JSON values, the prefix under which `fields` are rewritten.',
    ),
    keys: optionalKey(
      z.array(z.string().min(1).max(2000)).min(1).max(1000),
      'Exact plain keys. Without `fields`, every update of them is a heartbeat.',
    ),
    fields: optionalKey(z.array(heartbeatField).min(1).max(50), 'Paths of the fields, such as `data.lastSync`.'),
  })
  .refine(
    ({ manager, keyPrefix, keys }) => [manager, keyPrefix, keys].filter((one) => one !== undefined).length === 1,
    'needs exactly one of manager, keys and keyPrefix',
  )
  .refine(
    ({ keys, fields }) => keys !== undefined || fields !== undefined,
    'needs fields, so that an edit of anything else is kept. To cover whole values, list the exact keys in keys',
  )

const link = z
  .strictObject({
    title: z.string().trim().min(1).max(40).describe('The text of the link.'),
    url: z.string().trim().max(4000).describe('An HTTP(S) address with placeholders, such as `{{namespace}}`.'),
    for: optionalKey(z.enum(['workloads', 'members']), 'Where the link appears.', 'workloads'),
  })
  .check(({ value, issues }) => {
    const message = linkProblem({ ...value, for: value.for ?? 'workloads' })
    if (message !== null) issues.push({ code: 'custom', path: ['url'], input: value.url, message })
  })

const timeouts = z.strictObject({
  answer: optionalKey(
    quantity,
    'How long to wait for a member to respond to a poll.',
    '4 times the recent latency, from 2s to 10s. The first poll waits 10s.',
  ),
})

const intervals = z.strictObject({
  status: optionalKey(
    quantity,
    'How often to poll member status. If unset, a quiet cluster or an overloaded collector polls less often.',
    '1s',
  ),
  metrics: optionalKey(
    quantity,
    'How often to scrape member metrics. If unset, an overloaded collector scrapes less often.',
    '5s, or 15s with more than 20 clusters',
  ),
  hash: optionalKey(
    quantity,
    'How often to compare the data hashes of the members. If unset, it grows in proportion to a database above 128 MiB.',
    '3 min',
  ),
  commit: optionalKey(
    quantity,
    'How often to commit changes while a cluster is busy. Longer saves CPU and disk writes. If unset, Lease renewals and other heartbeats wait for up to 5 s.',
    '500ms',
  ),
})

const redactedPath = z.strictObject({
  resource: optionalKey(text, 'The kind of object to redact the field in. Set this or `keyPrefix`.'),
  keyPrefix: optionalKey(text, 'The key prefix to redact the field under. Set this or `resource`.'),
  path: text.describe('Field path in kubectl, jq or JSON Pointer syntax.'),
})

const defaults = z.strictObject(
  Object.fromEntries(
    redactionDefaultNames.map((name) => [
      name,
      optionalKey(z.boolean(), `Redacts ${redactionDefaults[name]}.`, 'true'),
    ]),
  ),
)

const redact = z.strictObject({
  defaults: optionalKey(defaults, 'Built-in rules. Set one to `false` to turn it off.'),
  keyPrefixes: optionalKey(list, 'Redacts all values under these key prefixes.'),
  resources: optionalKey(list, 'Redacts all objects of these kinds.'),
  credentialConfigMaps: optionalKey(
    z.boolean(),
    'Redacts ConfigMaps that have an entry that looks like a credential.',
    'false',
  ),
  paths: optionalKey(z.array(redactedPath).min(1).max(100), 'Individual fields to redact.'),
})

const scope = z.strictObject({
  include: optionalKey(list, 'Records only keys under these prefixes.', 'all keys'),
  exclude: optionalKey(list, 'Does not record keys under these prefixes.'),
  namespaces: optionalKey(list, 'Records only Kubernetes objects in these namespaces.', 'all keys'),
  excludeNamespaces: optionalKey(list, 'Does not record Kubernetes objects in these namespaces.'),
})

const kubernetes = z.strictObject({
  kubeconfig: optionalKey(text, 'Path of the kubeconfig file, or a list of paths as in KUBECONFIG.'),
  context: optionalKey(text, 'The kubeconfig context to use.', 'the current context'),
  inCluster: optionalKey(z.boolean(), 'Uses the service account of the Pod that etcdscope runs in.', 'false'),
  etcdQuota: optionalKey(
    quantity,
    "etcd's size limit, such as `8GiB`, which the API server does not report.",
    '[assumed](../guides/managed-clusters.md#the-quota)',
  ),
})

const keptFor = (what: string, byDefault: string) =>
  optionalKey(quantity, `How long to keep ${what}, from 1h to 100y, or forever.`, byDefault)
export const retention = z.strictObject({
  heartbeats: keptFor('heartbeats, such as Lease renewals and no-op writes', '7d'),
  events: keptFor('Kubernetes Events', '30d'),
  status: keptFor('status changes, the endpoints of Services and other routine work', '90d'),
  configuration: keptFor('configuration changes', 'forever'),
  maxDatabaseSize: optionalKey(
    quantity,
    'Database size limit. Above it, routine changes are removed first, then old chart data, and configuration last. What is kept forever stays.',
    'no limit',
  ),
})
export type ConfigRetention = z.infer<typeof retention>

const audit = z.strictObject({
  logFile: optionalKey(text, 'Audit log file to follow. Log rotation is supported.'),
  keep: optionalKey(
    quantity,
    'How long to keep audit requests, from 1h to 100y.',
    '90d, or `audit.keepAuthors` if that is shorter',
  ),
  keepAuthors: optionalKey(
    quantity,
    'How long to keep the author of each change, from 1h to 100y.',
    'as long as the change',
  ),
  addresses: optionalKey(
    z.enum(addressRules),
    'How much of each client IP address to store: all of it, its network (10.1.2.0/24) or nothing.',
    'whole',
  ),
})

const kubernetesName = z.string().regex(/^[a-z0-9][a-z0-9.-]{0,252}$/, 'a Kubernetes name')
const logSource = z.strictObject({
  member: optionalKey(logMemberName, 'Name of the member that writes the log. Required with `file` and `pod`.'),
  file: optionalKey(text, 'Log file to follow. If the path contains `*`, the newest match is followed.'),
  timeZone: optionalKey(logTimeZone, "Time zone of the file's lines that state none.", 'the zone of etcdscope'),
  pod: optionalKey(kubernetesName, 'Pod whose log is read through the API server.'),
  podSelector: optionalKey(text, 'Label selector for the Pods of all members, such as `component=etcd`.'),
  namespace: optionalKey(kubernetesName, 'Namespace of the Pods.', 'kube-system'),
  container: optionalKey(kubernetesName, 'Container that runs etcd.', 'etcd, or else the first'),
})

const metricsPods = z.strictObject({
  podSelector: text.describe('Label selector for the Pods of all members, such as `component=etcd`.'),
  namespace: optionalKey(kubernetesName, 'Namespace of the Pods.', 'kube-system'),
  port: optionalKey(z.number().int().min(1).max(65_535), 'Plain HTTP metrics port.', "from etcd's flags, or else 2381"),
})

/** YAML parses many label values as numbers or booleans, so they are converted back to strings. */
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
  endpoints: optionalKey(
    list,
    'Client URLs of the members. One of `endpoints`, `discoverySrv` and `kubernetes` is required.',
  ),
  discoverySrv: optionalKey(text, 'Domain whose DNS SRV records list the members.'),
  discoverySrvName: optionalKey(text, 'SRV service name suffix, for domains with several clusters.'),
  kubernetes: optionalKey(
    kubernetes,
    'Connection to the Kubernetes API server. If `endpoints` is also set, it is used only to discover custom resource kinds.',
  ),
  tls: optionalKey(tls, 'TLS settings for https endpoints and metrics URLs.'),
  auth: optionalKey(auth, 'Credentials for etcd authentication.'),
  labels: optionalKey(labels, 'Labels for grouping and filtering clusters, such as `environment: production`.'),
  links: optionalKey(
    z.array(link).max(10),
    '[Links to other tools](../guides/grafana.md#links-to-other-tools) on the pages of workloads and members.',
  ),
  metricsUrls: optionalKey(list, 'Base URLs at which the members serve `/metrics`.', 'the endpoints'),
  metricsPods: optionalKey(metricsPods, "Scrapes etcd's Pods through a port forward. It needs `kubernetes`."),
  prometheus: optionalKey(
    configPrometheus,
    'Reads earlier history and missing metrics from [Prometheus](../operations/prometheus.md).',
  ),
  commandContext: optionalKey(
    text,
    'The kubeconfig context that [printed commands](../guides/rollback.md#the-cluster-of-a-command) name.',
    'the recorded context',
  ),
  intervals: optionalKey(intervals, 'Polling and commit intervals.'),
  timeouts: optionalKey(timeouts, 'Polling timeouts.'),
  kubernetesPrefixes: optionalKey(
    z.array(z.string().min(1).max(256)),
    'Prefixes under which Kubernetes stores objects. Secrets under these prefixes are redacted.',
    '/registry',
  ),
  scope: optionalKey(scope, 'Records only [part of the cluster](../operations/scope.md).'),
  redact: optionalKey(redact, 'Data to redact in addition to Secret values.'),
  retention: optionalKey(retention, 'Retention policy for this cluster. It replaces the top-level `retention`.'),
  audit: optionalKey(audit, 'Ingestion of the API server audit log.'),
  automation: optionalKey(
    z.array(z.string().min(1).max(200)).max(200),
    'Users whose changes the filter for [people](../guides/auditing.md#changes-by-people) leaves out. `*` matches any text.',
  ),
  corrections: optionalKey(
    z.strictObject({
      automation: optionalKey(
        z.array(correctionValue).max(maxCorrections.automation),
        'Users and field managers that are not people. Unlike `automation`, it does not shorten retention.',
      ),
      notConfiguration: optionalKey(
        z.array(correctionValue).max(maxCorrections.notConfiguration),
        'Prefixes outside Kubernetes whose writes are left out of lists of edits and of rules about edits.',
      ),
    }),
    'What an admin has [marked](../guides/operations-and-noise.md#mark-an-author-or-a-prefix). It changes only lists and rules.',
  ),
  peopleClients: optionalKey(
    z.array(z.string().trim().min(1).max(200)).max(200),
    'Field managers that count as [people](../guides/auditing.md#changes-by-people) if no user is known. `*` matches any text.',
  ),
  routine: optionalKey(
    routine,
    "Resources to which automation's writes are always (`true`) or never (`false`) [routine work](../guides/operations-and-noise.md#routine-work).",
  ),
  heartbeats: optionalKey(
    z.array(heartbeat).max(200),
    'Rewrites of objects or plain keys that are kept only as long as [heartbeats](../guides/operations-and-noise.md#heartbeats).',
  ),
  logs: optionalKey(z.array(logSource).max(30), "Sources of [etcd's log](../operations/etcd-log.md)."),
  keepLogs: optionalKey(quantity, "How long to keep the lines of etcd's log, from 1h to 100y.", '30d'),
})

export type ConfigCluster = z.infer<typeof configCluster>
