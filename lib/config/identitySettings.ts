import { type Grant, grant } from '../contract'
import { isLoopback } from '../core/loopback'
import { badSetting } from './badSetting'
import type { ReadConfig } from './configFile'
import { type Environment, readText } from './environment'
import { readSecretFile } from './namedFile'
import type { AccessSettings, GroupGrant, OidcSettings } from './settings'

/** Who else may say who somebody is, and what their groups may do. */

interface Surroundings {
  readonly env: Environment
  /** Of the YAML file: paths in it are relative to it. */
  readonly folder: string
  readonly trustedProxies: readonly string[]
}

export function identitySettings(
  config: ReadConfig | null,
  around: Surroundings,
): Pick<AccessSettings, 'oidc' | 'proxyIdentity' | 'groups'> {
  const oidc = oidcOf(config, around)
  const proxy = config?.content.access?.proxyIdentity
  const groups = [...groupsOfFile(config), ...groupsOfEnvironment(around.env)]
  const proxyAt = config?.where(['access', 'proxyIdentity']) ?? ''
  if (proxy !== undefined && around.trustedProxies.length === 0) {
    throw badSetting(
      proxyAt,
      `${proxyAt} requires trustedProxies. Otherwise, any client could forge the identity header.`,
    )
  }
  if ((oidc !== null || proxy !== undefined) && groups.length === 0) {
    const at = oidc?.at ?? proxyAt
    throw badSetting(
      at,
      `${at} is set, but no group has access. Assign roles in access.groups or ETCDSCOPE_ADMIN_GROUPS.`,
    )
  }
  return {
    oidc: oidc?.settings ?? null,
    proxyIdentity:
      proxy === undefined ? null : { userHeader: proxy.userHeader, groupsHeader: proxy.groupsHeader ?? null },
    groups,
  }
}

const defaultScopes = ['openid', 'profile', 'email']

function oidcOf(config: ReadConfig | null, around: Surroundings): { settings: OidcSettings; at: string } | null {
  const written = config?.content.access?.oidc
  const issuer = readText(around.env, 'ETCDSCOPE_OIDC_ISSUER') ?? written?.issuer
  if (issuer === undefined) return null
  const at = written === undefined ? 'ETCDSCOPE_OIDC_ISSUER' : (config?.where(['access', 'oidc', 'issuer']) ?? '')
  const clientId = readText(around.env, 'ETCDSCOPE_OIDC_CLIENT_ID') ?? written?.clientId
  if (clientId === undefined) throw badSetting(at, `${at} requires ETCDSCOPE_OIDC_CLIENT_ID.`)
  if (!URL.canParse(issuer)) throw badSetting(at, `${at} must be a URL such as https://login.example.`)
  const url = new URL(issuer)
  if (url.protocol !== 'https:' && !(url.protocol === 'http:' && isLoopback(url.hostname.replace(/[[\]]/g, '')))) {
    throw badSetting(at, `${at} must begin with https:// to protect passwords and tokens.`)
  }
  const settings = {
    name: written?.name ?? url.hostname,
    issuer,
    clientId,
    clientSecret: readText(around.env, 'ETCDSCOPE_OIDC_CLIENT_SECRET') ?? secretOf(config, around),
    scopes: written?.scopes ?? defaultScopes,
    groupsClaim: written?.groupsClaim ?? readText(around.env, 'ETCDSCOPE_OIDC_GROUPS_CLAIM') ?? 'groups',
  }
  return { settings, at }
}

function secretOf(config: ReadConfig | null, { env, folder }: Surroundings): string | null {
  const { clientSecret, clientSecretFile, clientSecretEnv } = config?.content.access?.oidc ?? {}
  const where = (name: string) => config?.where(['access', 'oidc', name]) ?? name
  if ([clientSecret, clientSecretFile, clientSecretEnv].filter((source) => source !== undefined).length > 1) {
    const at = where('clientSecret')
    throw badSetting(
      at,
      `${at} is set more than once. Use only one of clientSecret, clientSecretFile and clientSecretEnv.`,
    )
  }
  if (clientSecretFile !== undefined) {
    return readSecretFile({ subject: where('clientSecretFile'), path: clientSecretFile }, folder)
  }
  if (clientSecretEnv === undefined) return clientSecret ?? null
  const secret = readText(env, clientSecretEnv)
  if (secret !== null) return secret
  const at = where('clientSecretEnv')
  throw badSetting(at, `${at} refers to the environment variable ${clientSecretEnv}, which is not set.`)
}

function groupsOfFile(config: ReadConfig | null): GroupGrant[] {
  return (config?.content.access?.groups ?? []).map(({ group, ...written }, index) => {
    const given = grant.safeParse({
      ...written,
      clusters: written.clusters ?? null,
      namespaces: written.namespaces ?? null,
    })
    if (given.success) return { group, ...given.data }
    const issue = given.error.issues[0]
    const at = config?.where(['access', 'groups', index, ...(issue?.path.map(String) ?? [])]) ?? 'access.groups'
    throw badSetting(at, `${at} must be ${issue?.message ?? 'a role with optional clusters and namespaces'}.`)
  })
}

const groupVariables: readonly (readonly [string, Grant['role']])[] = [
  ['ETCDSCOPE_ADMIN_GROUPS', 'admin'],
  ['ETCDSCOPE_EDITOR_GROUPS', 'editor'],
  ['ETCDSCOPE_VIEWER_GROUPS', 'viewer'],
]

function groupsOfEnvironment(env: Environment): GroupGrant[] {
  return groupVariables.flatMap(([variable, role]) =>
    (readText(env, variable) ?? '')
      .split(',')
      .map((group) => group.trim())
      .filter((group) => group !== '')
      .map((group) => ({ group, role, clusters: null, namespaces: null })),
  )
}
