import { type Grant, grant } from '../../contract'
import { badSetting } from '../badSetting'
import { type Environment, readText } from '../environment'
import type { ReadConfig } from '../file/configFile'
import type { GroupGrant } from '../settings'

const selectors = ['group', 'email', 'domain'] as const
type Selector = (typeof selectors)[number]

/** Lists the entries of `access.groups` first. Grants from the environment follow, highest role first. */
export function groupGrants(config: ReadConfig | null, env: Environment): GroupGrant[] {
  return [...(config === null ? [] : fromFile(config)), ...fromEnvironment(env)]
}

function fromFile(config: ReadConfig): GroupGrant[] {
  return (config.content.access?.groups ?? []).map((entry, index) => {
    const where = (...path: string[]) => config.where(['access', 'groups', index, ...path])
    const [selector, ...others] = selectors.filter((name) => entry[name] !== undefined)
    if (selector === undefined || others.length > 0) {
      throw badSetting(where(), `${where()} must have exactly one of group, email and domain.`)
    }
    const given = grant.safeParse({
      role: entry.role,
      clusters: entry.clusters ?? null,
      namespaces: entry.namespaces ?? null,
    })
    if (given.success) return { ...selection(selector, entry[selector] ?? '', where(selector)), ...given.data }
    const issue = given.error.issues[0]
    const at = where(...(issue?.path.map(String) ?? []))
    throw badSetting(at, `${at} must be ${issue?.message ?? 'a role with optional clusters and namespaces'}.`)
  })
}

const roles: readonly Grant['role'][] = ['admin', 'editor', 'viewer']

const variableOf = (role: Grant['role'], selector: Selector) => `ETCDSCOPE_${role}_${selector}s`.toUpperCase()
export const grantVariables = roles.flatMap((role) => selectors.map((selector) => variableOf(role, selector)))

/** Reads ETCDSCOPE_ADMIN_GROUPS, ETCDSCOPE_ADMIN_EMAILS, ETCDSCOPE_ADMIN_DOMAINS and the same for the other roles. */
function fromEnvironment(env: Environment): GroupGrant[] {
  return roles.flatMap((role) =>
    selectors.flatMap((selector) => {
      const variable = variableOf(role, selector)
      return (readText(env, variable) ?? '')
        .split(selector === 'group' ? ',' : /[\s,;]+/)
        .map((value) => value.trim())
        .filter((value) => value !== '')
        .map((value) => ({ ...selection(selector, value, variable), role, clusters: null, namespaces: null }))
    }),
  )
}

function selection(selector: Selector, value: string, at: string): Pick<GroupGrant, Selector> {
  if (selector === 'group') return { group: value }
  const text = value.trim().toLowerCase()
  if (selector === 'email') {
    if (/^[^\s@*]+@[^\s@*]+$/.test(text)) return { email: text }
    throw badSetting(at, `${at} must be an email address such as ada@example.com, without wildcards.`)
  }
  const domain = text.replace(/^\*?@/, '')
  if (/^[\p{L}\d-]+(\.[\p{L}\d-]+)*$/u.test(domain)) return { domain }
  throw badSetting(at, `${at} must be a domain such as example.com, without wildcards.`)
}
