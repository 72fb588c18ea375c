import { parseContainer } from '../../kubernetes/decode/recogniseValue'
import { anywhere } from '../../kubernetes/redact/defaultRules'
import type { RedactionSubject } from '../../kubernetes/redact/subject'
import type { KeyRule, Profile } from '../profile'

const apisixKey =
  /\/(routes|stream_routes|services|upstreams|consumers|consumer_groups|ssls?|secrets|global_rules|plugin_configs|plugin_metadata)\/[^/]/
/** Under a root other than `/apisix`, values are recognized by their timestamp or their plugins. */
const isApisix = ({ text, type, isKubernetesKey }: RedactionSubject, value: Buffer | null) =>
  type === null &&
  !isKubernetesKey &&
  apisixKey.test(text) &&
  (value === null || /apisix[^/]*\//.test(text) || value.includes('"update_time"') || value.includes('"plugins"'))

/** Other programs have plugins or an `update_time` too, and APISIX writes only JSON. */
const isCertain = ({ text }: RedactionSubject, value: Buffer) =>
  (/apisix[^/]*\//.test(text) || (value.includes('"update_time"') && value.includes('"plugins"'))) &&
  parseContainer(value.toString()) !== undefined

const resources = `routes stream_routes services upstreams consumers consumer_groups ssls global_rules plugin_configs
  plugin_metadata protos`.split(/\s+/)

/** The Admin API sets `update_time` on every save, even if nothing changed. */
const saved = { root: /apisix[^/]*\/$/, value: /"update_time"\s*:\s*\d/, nameField: 'name', noise: ['update_time'] }

export const apisix: Profile = {
  name: 'apisix',
  title: 'APISIX',
  keys: [
    { key: 'consumers/{consumer}/credentials/{id}', resource: 'credentials', ...saved },
    { key: 'secrets/{manager}/{id}', resource: 'secrets', ...saved },
    ...resources.map((resource): KeyRule => ({ key: `${resource}/{id}`, resource, ...saved })),
    {
      key: 'data_plane/server_info/{id}',
      resource: 'servers',
      role: 'instance',
      type: 'heartbeat',
      nameField: 'hostname',
    },
  ],
  redaction: [
    {
      name: 'apisix',
      applies: (subject, value) => /\/ssls?\//.test(subject.text) && isApisix(subject, value),
      isCertain,
      fields: ['key', 'keys.*'],
    },
    {
      name: 'apisix',
      applies: isApisix,
      isCertain,
      fields: anywhere(`key-auth.key csrf.key jwe-decrypt.key tls.client_key secret secret_fallbacks.* secret_key
      client_secret app_secret access_key_secret secret_access_key password redis_password sentinel_password ldap_password
      token session_token service_token customer_token api_key apikey master_apikey iam.accesskey iam.secretkey
      private_key client_rsa_private_key sp_private_key service_account_json auth_header Authorization authorization auth.header.* auth.query.*
      elasticsearch-logger.headers.* loki-logger.headers.*`),
    },
  ],
}
