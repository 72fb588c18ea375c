import type { PathStep } from '../json/jsonPath'
import type { ResourceSelector } from '../parse/selectors'

/** A rule for data to redact in addition to Secrets. It applies to either a resource or a key prefix. */
export interface RedactionRule {
  /** The rule as it is written in the configuration. */
  readonly typed: string
  readonly resource: ResourceSelector | null
  /** The prefix has no leading slashes. An empty prefix matches every key. */
  readonly keyPrefix: string | null
  /** The field to redact. Null redacts the entire value. */
  readonly path: readonly PathStep[] | null
}

/** The built-in rules. Each one is on unless `redact.defaults` turns it off. */
export const redactionDefaults = {
  privateKeys: 'private keys in any value, as PEM, JSON Web Key or base64',
  credentials: 'values with a name such as `DB_PASSWORD` or a well-known token format, which are sealed',
  urlPasswords: 'passwords, tokens and signatures in URLs in any value, which are sealed',
  openshift: 'Route keys, OAuth and webhook secrets, Template parameters and MachineConfig files of OpenShift',
  rancher: 'API tokens, registration tokens and password hashes of Rancher',
  dex: 'signing keys, tokens, client secrets, connector settings and password hashes of Dex',
  metallb: 'the passwords of BGP peers in MetalLB',
  apisix: 'TLS keys and plugin credentials of APISIX',
  k3s: 'the bootstrap data of k3s and RKE2',
  vault: 'all values under `/vault/` except the lock',
  milvus: 'the password hashes of Milvus users',
  ticdc: 'sink credentials in TiCDC changefeeds',
  patroni: "passwords in Patroni's dynamic configuration",
} as const
export type RedactionDefault = keyof typeof redactionDefaults
export const redactionDefaultNames = Object.keys(redactionDefaults) as RedactionDefault[]

/** What to redact in addition to Secrets, which are always redacted. */
export interface RedactionRules {
  readonly rules: readonly RedactionRule[]
  /** Whether to redact ConfigMaps that have an entry whose name or value looks like a credential. */
  readonly credentialConfigMaps: boolean
  readonly disabledDefaults?: readonly RedactionDefault[]
}

/** Whether all defaults are on, and whether the detector of credentials is. */
export function defaultsInUse({ disabledDefaults = [] }: Pick<RedactionRules, 'disabledDefaults'> = {}) {
  return { defaults: disabledDefaults.length === 0, credentials: !disabledDefaults.includes('credentials') }
}
