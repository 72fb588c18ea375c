import type { RedactionDefault } from '../../core/cluster/redactionRule'
import { privateWebKeyFields } from './keyForms'
import type { PathSegments } from './redactPaths'
import { possiblePrivateKeys, privateKeys, type TextPattern } from './redactText'
import type { RedactionSubject } from './subject'

/** A redaction rule that is on by default. Application profiles add more. See docs/reference/security.md. */

export interface DefaultRule {
  /** The name by which users disable the rule. Rules from user-defined profiles have no name. */
  readonly name?: RedactionDefault
  /** Whether the rule applies to `value`. Null stands for any value of the key. If omitted, the rule always applies. */
  readonly applies?: (subject: RedactionSubject, value: Buffer | null) => boolean
  /** Whether the rule certainly fits the value. If not, what it names is sealed. If omitted, it always does. */
  readonly isCertain?: (subject: RedactionSubject, value: Buffer) => boolean
  /** Dotted paths of the strings to redact. `*` is any field or element, and `**` is any depth. */
  readonly fields?: readonly string[]
  /** Like `fields`, but they match values of any type. */
  readonly paths?: readonly PathSegments[]
  readonly text?: TextPattern
  readonly whole?: true
}

export const keyMatches = (pattern: RegExp) => (subject: RedactionSubject) => pattern.test(subject.text)

/** Builds the rule for an OpenShift kind. It also matches without an API group, because OpenShift 3 stored none. */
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

/** Returns a builder of the rules for the custom resources of one API group. */
function customResources(name: RedactionDefault, group: string) {
  return (kind: string, fields: readonly string[], plural = `${kind.toLowerCase()}s`): DefaultRule => {
    const qualified = `${plural}.${group}`
    return {
      name,
      applies: ({ type, resource }) =>
        resource === qualified || (type?.kind === kind && type.apiVersion.startsWith(`${group}/`)),
      fields,
    }
  }
}

const rancher = customResources('rancher', 'management.cattle.io')
const dex = customResources('dex', 'dex.coreos.com')
const metalLb = customResources('metallb', 'metallb.io')

export const anywhere = (names: string) => names.split(/\s+/).map((name) => `**.${name}`)

export const defaultRules: readonly DefaultRule[] = [
  { name: 'privateKeys', text: privateKeys },
  { name: 'privateKeys', text: possiblePrivateKeys, isCertain: () => false },
  openShift('Route', ['spec.tls.key']),
  openShift('OAuthClient', ['secret', 'additionalSecrets.*']),
  openShift('OAuthAccessToken', ['authorizeToken', 'refreshToken']),
  openShift('Template', ['parameters.value']),
  openShift('TemplateInstance', ['spec.template.parameters.value']),
  openShift('BuildConfig', ['spec.triggers.**.secret']),
  openShift('MachineConfig', ['spec.config.storage.files.**.source', 'spec.config.passwd.users.passwordHash']),
  openShift('ControllerConfig', ['spec.internalRegistryPullSecret']),
  rancher('Token', ['token', 'providerInfo.access_token']),
  // The commands and the manifest URL in the status contain the token too.
  rancher('ClusterRegistrationToken', ['status.*']),
  rancher('User', ['password']),
  rancher('Cluster', ['status.serviceAccountToken']),
  customResources('rancher', 'cluster.cattle.io')('ClusterAuthToken', ['hash']),
  dex(
    'SigningKey',
    privateWebKeyFields.map((field) => `signingKey.${field}`),
    'signingkeies',
  ),
  // `connectorData` has the user's tokens for the upstream identity provider.
  dex('RefreshToken', ['token', 'obsoleteToken', 'connectorData']),
  dex('OfflineSessions', ['connectorData'], 'offlinesessionses'),
  dex('AuthRequest', ['connectorData']),
  dex('AuthCode', ['connectorData']),
  dex('DeviceRequest', ['device_code', 'client_secret']),
  dex('DeviceToken', ['token']),
  dex('OAuth2Client', ['secret']),
  dex('Connector', ['config']),
  dex('Password', ['hash']),
  metalLb('BGPPeer', ['spec.password']),
  { name: 'k3s', applies: keyMatches(/^\/bootstrap\/[0-9a-f]{12}$/), whole: true },
  {
    name: 'ticdc',
    applies: keyMatches(/^\/tidb\/cdc\/.*changefeed\/info\//),
    fields: anywhere(`sasl-password sasl-gssapi-password sasl-oauth-client-secret secret-access-key token
      authentication-token basic-password oauth2-private-key`),
  },
]
