import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { badSetting } from '../badSetting'
import { localPath } from '../file/namedFile'

/**
 * Resolves a `file:` URL against `cwd` and uses its directory as the data directory. PostgreSQL uses the given
 * `dataDir` for key files. Errors never quote the URL, which may contain a password.
 */
export function resolveDatabaseUrl(
  subject: string,
  written: string,
  { cwd, dataDir }: { readonly cwd: string; readonly dataDir: string },
): { databaseUrl: string; dataDir: string } {
  if (/^postgres(ql)?:/i.test(written)) return { databaseUrl: checkPostgresUrl(subject, written), dataDir }
  if (!written.startsWith('file:')) {
    throw badSetting(subject, `${subject} must start with file: or postgresql:// and name a database.`)
  }
  const path = pathOf(subject, written)
  if (path === '' || path.endsWith('/') || path.includes('\0')) {
    throw badSetting(subject, `${subject} must name a database file after file:, such as file:./data/etcdscope.db.`)
  }
  const absolute = localPath(path, cwd)
  return { databaseUrl: `file:${absolute}`, dataDir: dirname(absolute) }
}

/** A PostgreSQL URL can list several hosts, which `URL` cannot parse. */
const postgresUrlPattern = /^(?<scheme>postgres(?:ql)?:\/\/)(?:[^/@]*@)?(?<hosts>[^/?#@]*)\/(?<name>[^/?#]+)(?:\?.*)?$/i

function checkPostgresUrl(subject: string, written: string): string {
  if (postgresUrlPattern.test(written)) return written
  throw badSetting(
    subject,
    `${subject} must have the form postgresql://USER:PASSWORD@HOST/DATABASE. In the password, write @ as %40 and / as %2F.`,
  )
}

/** Returns the database location without credentials or parameters. */
export function displayDatabaseUrl(databaseUrl: string): string {
  if (databaseUrl.startsWith('file:')) return databaseUrl.slice('file:'.length)
  const { scheme = '', hosts = '', name = '' } = postgresUrlPattern.exec(databaseUrl)?.groups ?? {}
  return `${scheme}${hosts}/${name}`
}

function pathOf(subject: string, written: string): string {
  if (written.includes('?')) throw badSetting(subject, `${subject} does not support parameters after "?".`)
  if (!written.startsWith('file://')) return written.slice('file:'.length)
  if (!URL.canParse(written) || new URL(written).host !== '') {
    throw badSetting(subject, `${subject} must name a local file, such as file:./data/etcdscope.db.`)
  }
  return fileURLToPath(written)
}
