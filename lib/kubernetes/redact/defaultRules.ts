import type { RedactionDefault } from '../../core/redactionRule'
import { postgresqlPasswords, privateKeys, type TextPattern, urlPasswords } from './redactText'
import type { Subject } from './subject'

/** What is redacted without configuration. docs/reference/security.md lists the same for users. */

export interface DefaultRule {
  /** The setting that turns it off. */
  readonly name: RedactionDefault
  /** Absent: every value. `value` is null if only the key is known, and then the answer is yes if it can be. */
  readonly applies?: (subject: Subject, value: Buffer | null) => boolean
  /** Dotted paths of strings. `*` is any field or element, and `**` is any depth. */
  readonly fields?: readonly string[]
  readonly text?: TextPattern
  readonly whole?: true
}

const keyMatches = (pattern: RegExp) => (subject: Subject) => pattern.test(subject.text)

/** OpenShift 3 stored its kinds without a group. */
function openShift(kind: string, fields: readonly string[]): DefaultRule {
  const resource = new RegExp(`^${kind.toLowerCase()}s(\\.\\w+\\.openshift\\.io)?$`)
  return {
    name: 'openshift',
    applies: ({ type, resource: recorded }) =>
      type === null
        ? resource.test(recorded ?? '')
        : type.kind === kind && (type.apiVersion === 'v1' || type.apiVersion.includes('.openshift.io/')),
    fields,
  }
}

const anywhere = (names: string) => names.split(/\s+/).map((name) => `**.${name}`)

const apisixKey =
  /\/(routes|stream_routes|services|upstreams|consumers|consumer_groups|ssls?|secrets|global_rules|plugin_configs|plugin_metadata)\/[^/]/
/** Under another root than `/apisix`, its values are recognized by their timestamp or their plugins. */
const isApisix = ({ text, type, isKubernetesKey }: Subject, value: Buffer | null) =>
  type === null &&
  !isKubernetesKey &&
  apisixKey.test(text) &&
  (value === null || /apisix[^/]*\//.test(text) || value.includes('"update_time"') || value.includes('"plugins"'))

export const defaultRules: readonly DefaultRule[] = [
  { name: 'privateKeys', text: privateKeys },
  { name: 'urlPasswords', text: urlPasswords },
  openShift('Route', ['spec.tls.key']),
  openShift('OAuthClient', ['secret', 'additionalSecrets.*']),
  openShift('OAuthAccessToken', ['authorizeToken', 'refreshToken']),
  openShift('Template', ['parameters.value']),
  openShift('TemplateInstance', ['spec.template.parameters.value']),
  openShift('BuildConfig', ['spec.triggers.**.secret']),
  openShift('MachineConfig', ['spec.config.storage.files.**.source', 'spec.config.passwd.users.passwordHash']),
  openShift('ControllerConfig', ['spec.internalRegistryPullSecret']),
  {
    name: 'apisix',
    applies: (subject, value) => /\/ssls?\//.test(subject.text) && isApisix(subject, value),
    fields: ['key', 'keys.*'],
  },
  {
    name: 'apisix',
    applies: isApisix,
    fields: anywhere(`key-auth.key csrf.key jwe-decrypt.key tls.client_key secret secret_fallbacks.* secret_key
      client_secret app_secret access_key_secret secret_access_key password redis_password sentinel_password ldap_password
      token session_token service_token customer_token api_key apikey master_apikey iam.accesskey iam.secretkey
      private_key client_rsa_private_key sp_private_key service_account_json auth_header Authorization authorization auth.header.* auth.query.*
      elasticsearch-logger.headers.* loki-logger.headers.*`),
  },
  { name: 'k3s', applies: keyMatches(/^\/bootstrap\/[0-9a-f]{12}$/), whole: true },
  { name: 'vault', applies: keyMatches(/^\/?vault\/(?!core\/lock(\/|$))/), whole: true },
  { name: 'milvus', applies: keyMatches(/\/root-coord\/credential\/users\//), whole: true },
  {
    name: 'ticdc',
    applies: keyMatches(/^\/tidb\/cdc\/.*changefeed\/info\//),
    fields: anywhere(`sasl-password sasl-gssapi-password sasl-oauth-client-secret secret-access-key token
      authentication-token basic-password oauth2-private-key`),
  },
  {
    name: 'patroni',
    applies: ({ text, type }, value) =>
      type === null &&
      text.endsWith('/config') &&
      (value === null || /"(postgresql|standby_cluster)"/.test(value.toString())),
    fields: anywhere('password'),
    text: postgresqlPasswords,
  },
]
