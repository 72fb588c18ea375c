import { z } from 'zod'
import { optionalKey, quantity, text } from './schemaParts'

export const prometheusLabelPattern = /^[a-zA-Z_]\w*$/

/** YAML parses an all-digit tenant, user ID or label value as a number. `quantity` converts it back to a string. */
const textOrNumber = quantity

export const configPrometheus = z.strictObject({
  url: optionalKey(text, 'Base URL of Prometheus, or of a server with the same query API. Set this or `service`.'),
  service: optionalKey(
    z.string().regex(/^[a-z0-9-]+\/[a-z0-9-]+:[a-z0-9-]+$/, 'NAMESPACE/NAME:PORT'),
    'A Service to query through the API server, such as `monitoring/prometheus-operated:9090`.',
  ),
  match: optionalKey(
    z.record(z.string().regex(prometheusLabelPattern, 'a Prometheus label name'), textOrNumber),
    "Labels of this cluster's members, such as `job: kube-etcd`. Required without etcd endpoints.",
  ),
  backfill: optionalKey(quantity, 'How much history to read, from 0 to 400d.', '7d'),
  token: optionalKey(text, 'Bearer token. Prefer `tokenFile`.'),
  tokenFile: optionalKey(text, 'File that contains the bearer token.'),
  user: optionalKey(textOrNumber, 'User for basic authentication.'),
  password: optionalKey(text, 'Password of the user. Prefer `passwordFile`.'),
  passwordFile: optionalKey(text, 'File that contains the password.'),
  caFile: optionalKey(text, 'CA certificate used to verify the server.', 'system CAs'),
  certFile: optionalKey(text, 'Client certificate for mTLS.'),
  keyFile: optionalKey(text, 'Private key of the client certificate.'),
  tenant: optionalKey(textOrNumber, 'Tenant ID for Mimir, Cortex or Thanos.'),
  tenantHeader: optionalKey(z.string().regex(/^[\w-]+$/, 'a header name'), 'Header for `tenant`.', 'X-Scope-OrgID'),
})
export type ConfigPrometheus = z.infer<typeof configPrometheus>
