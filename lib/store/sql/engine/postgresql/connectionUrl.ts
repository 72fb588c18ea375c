import { readFileSync } from 'node:fs'
import { AppError, errorMessage } from '@/lib/core/errors'
import type { DriverSettings } from './messages'

/** These libpq and Prisma options are removed. The driver would send them to the server, which rejects them. */
const ignored =
  /^(connection_limit|pool_timeout|socket_timeout|statement_cache_size|pgbouncer|keepalives(_\w+)?|gssencmode|sslcompression|fallback_application_name)$/
const fileVariables = { sslrootcert: 'PGSSLROOTCERT', sslcert: 'PGSSLCERT', sslkey: 'PGSSLKEY' }
const sessionKinds = ['any', 'read-write', 'read-only', 'primary', 'standby', 'prefer-standby']

const invalid = (message: string) =>
  new AppError('BAD_SETTING', `DATABASE_URL: ${message}`, { subject: 'DATABASE_URL' })

/** Applies libpq's defaults and variables to a URL, and takes out what the driver does not understand. */
export function connectionOf(url: string, env: NodeJS.ProcessEnv): Pick<DriverSettings, 'url' | 'schema' | 'isPooled'> {
  // The search for `?` starts at the path, because the password can contain a question mark.
  const at = url.indexOf('?', url.indexOf('/', url.indexOf('//') + 2))
  const search = new URLSearchParams(at < 0 ? '' : url.slice(at + 1))
  const schema = search.get('schema') || null
  const isPooled = search.has('pgbouncer') ? search.get('pgbouncer') !== 'false' : null
  for (const name of [...search.keys()]) if (name === 'schema' || ignored.test(name)) search.delete(name)

  const hasMode = search.has('sslmode') || search.has('ssl') || Boolean(env.PGSSLMODE || env.PGSSL)
  for (const [name, variable] of Object.entries(fileVariables)) {
    const path = search.get(name) ?? env[variable]
    if (!path) continue
    search.set(name, path)
    try {
      if (path !== 'system') readFileSync(path)
    } catch (error) {
      throw invalid(`the ${name} file cannot be read: ${errorMessage(error)}.`)
    }
  }
  if (!hasMode && !Object.keys(fileVariables).some((name) => search.has(name))) search.set('sslmode', 'prefer')
  if (!search.has('connect_timeout')) search.set('connect_timeout', env.PGCONNECT_TIMEOUT || '5')

  const kind = search.get('target_session_attrs')
  if (kind !== null && !sessionKinds.includes(kind))
    throw invalid(`target_session_attrs must be one of ${sessionKinds.join(', ')}.`)
  if (kind === 'any') search.delete('target_session_attrs')
  return { url: `${at < 0 ? url : url.slice(0, at)}?${search}`, schema, isPooled }
}
