import { z } from 'zod'
import { alertRuleInput, profile } from '../../contract'
import { ruleImportOptions } from '../../contract/alerts/prometheusRules'
import { healthStatuses } from '../../core/cluster/healthRule'
import { access } from './accessSchema'
import { configCluster, retention } from './clusterSchema'
import { list, optionalKey, quantity, text } from './schemaParts'

/**
 * The schema of the configuration file. Unknown keys are errors. `docs/reference/configuration.md` is generated from
 * the descriptions and defaults. The defaults here are only documentation: the code that reads a setting applies its
 * default.
 */
const alerts = z.strictObject({
  interval: optionalKey(
    quantity,
    'Maximum time between rule evaluations. Rules are also evaluated when their data changes.',
    '5s, or 15s with more than 20 clusters',
  ),
  rules: optionalKey(
    z.array(alertRuleInput).max(500),
    'Rules in addition to the built-in ones. They are read-only in the UI.',
  ),
  ruleFiles: optionalKey(
    z.array(text).max(50),
    'Paths of [YAML files that contain Prometheus rules](../guides/promql.md). They are reloaded when they change.',
  ),
  /** Groups are validated when they are converted. */
  groups: optionalKey(
    z.array(z.record(z.string(), z.unknown())).max(100),
    'Rule groups, as in a Prometheus rule file.',
  ),
  ...ruleImportOptions.shape,
  /** Channels are validated later, after their secrets have been read from files and variables. */
  channels: optionalKey(
    z.array(z.record(z.string(), z.unknown())).max(100),
    'Notification channels. They are read-only in the UI.',
  ),
  allowPrivateTargets: optionalKey(
    z.boolean(),
    'If true, all channels may send to private addresses. If false, admins cannot allow that for a channel.',
  ),
  allowTargets: optionalKey(
    z
      .array(z.string().regex(/^[A-Za-z0-9*._:/-]{1,253}$/, 'a host, an address or a network such as 10.0.0.0/8'))
      .max(100),
    'Non-public hosts, IP addresses and networks that channels may send to.',
  ),
  caFile: optionalKey(text, 'Additional CA certificate used to verify notification receivers.'),
  externalUrl: optionalKey(
    z.url({ protocol: /^https?$/ }).max(500),
    'Base URL for links in notifications.',
    '`externalUrl`',
  ),
})

const healthCheck = z
  .strictObject({
    field: optionalKey(
      z
        .string()
        .regex(/^\.?[\w-]+(\[\*\])?(\.[\w-]+(\[\*\])?)*$/, 'a path such as status.state or status.tasks[*].state'),
      'A path in the object, such as `status.state` or `status.tasks[*].state`.',
    ),
    condition: optionalKey(text, 'The type of a condition. Its status is compared.'),
    in: optionalKey(
      z.array(z.union([z.string(), z.number(), z.boolean()])).min(1),
      'Values that match. Case is ignored.',
      'any value of a field, or True',
    ),
    health: z.enum(healthStatuses).describe('The health if this check matches.'),
    reason: optionalKey(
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
  kinds: optionalKey(
    z.array(z.string().regex(/^[A-Z]\w*$/, 'a kind as objects write it, such as Widget')).min(1),
    'Kinds in that group.',
    'all',
  ),
  checks: optionalKey(
    z.array(healthCheck).max(100),
    'The first check that matches decides. Otherwise the conventions apply.',
  ),
  ignoreConditions: optionalKey(list, 'Condition types that do not affect health.'),
  omitsZeroCounts: optionalKey(z.boolean(), 'Treats missing ready and available replica counts as zero.', 'false'),
})

export const configFile = z.strictObject({
  clusters: optionalKey(
    z.array(configCluster),
    'Clusters to watch. Use `[]` for none.',
    'the cluster that the environment defines',
  ),
  alerts: optionalKey(alerts, 'Alert rules and notification channels.'),
  health: optionalKey(z.array(healthRule).max(500), 'Health rules for custom resources.'),
  argoHealthChecks: optionalKey(
    text,
    "[Argo CD's health checks](../guides/workloads.md#argo-cd-health-checks): a directory in the layout of `resource_customizations`, or a file with the `argocd-cm` ConfigMap.",
  ),
  profiles: optionalKey(
    z.array(profile).max(50),
    '[Application profiles](../guides/applications.md#writing-a-profile) in addition to the built-in ones.',
  ),
  access: optionalKey(access, 'Authentication and authorization.'),
  externalUrl: optionalKey(
    list,
    'URLs at which users reach the web UI, for example through a proxy. The first is used in links. Its path must be the sub-path of the build.',
    '`host` and `port`',
  ),
  trustedProxies: optionalKey(
    list,
    'IP addresses or networks of reverse proxies. `X-Forwarded-*` headers from other clients are ignored.',
    'none',
  ),
  tls: optionalKey(
    z.strictObject({
      certFile: text.describe(
        'Server certificate, followed by its intermediate certificates. It is reloaded when it changes.',
      ),
      keyFile: text.describe('Private key of the server certificate.'),
    }),
    'Serves HTTPS instead of HTTP.',
  ),
  secretKeyFile: optionalKey(
    text,
    'File with the encryption keys for channel secrets and sealed credentials, one per line. The first key encrypts, and all keys decrypt.',
    'a key generated in the data directory',
  ),
  host: optionalKey(text, 'Address to listen on.', '127.0.0.1'),
  port: optionalKey(z.number().int().min(0).max(65_535), 'Port to listen on.', '4380'),
  databaseUrl: optionalKey(
    text,
    'Database location: `file:PATH` for SQLite, or a `postgresql://` URL.',
    'depends on the [installation](../getting-started/installation.md)',
  ),
  role: optionalKey(z.enum(['all', 'web', 'collector']), 'Which components this instance runs.', 'all'),
  retention: optionalKey(retention, 'Retention policy for recorded changes. If set, it is read-only in the UI.'),
})

export type ConfigFile = z.infer<typeof configFile>
