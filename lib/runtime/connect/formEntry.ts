import { createHmac, randomBytes } from 'node:crypto'
import { splitList } from '../../config/clusters/scopeSettings'
import { isConnectionSetting, settingNames } from '../../config/clusters/settingNames'
import type { ConfigCluster } from '../../config/schema/clusterSchema'
import type { ConnectionInput } from '../../contract'
import { type AppError, badRequest } from '../../core/errors'

/** Reads the connection form. The test and the saved cluster use the same entry, so they cannot differ. */

const fields = ['endpoints', 'user', 'password', 'caFile', 'certFile', 'keyFile', 'include'] as const

/** Maps the key of a setting to the label of its field. */
export function fieldOfSetting(key: string): string {
  if (key === 'tls') return settingNames('form', 'caFile').concat(' or ', settingNames('form', 'certFile'))
  return isConnectionSetting(key) ? settingNames('form', key) : key
}

/** Attaches an error to the field whose label it names. */
export function formError({ subject, message }: AppError, otherwise: string): AppError {
  return badRequest(fields.find((field) => fieldOfSetting(field) === subject) ?? subject ?? otherwise, message)
}

export function entryOfForm(input: ConnectionInput): Omit<ConfigCluster, 'name'> {
  if (!input.endpoints?.trim()) throw badRequest('endpoints', 'Enter an endpoint as host:port or a URL.')
  const tls = {
    caFile: input.caFile?.trim() || undefined,
    certFile: input.certFile?.trim() || undefined,
    keyFile: input.keyFile?.trim() || undefined,
  }
  const auth = authOf(input)
  const include = splitList(input.include ?? '')
  return {
    endpoints: [input.endpoints],
    ...(Object.values(tls).some(Boolean) && { tls }),
    ...(auth && { auth }),
    ...(include.length > 0 && { scope: { include } }),
  }
}

/** Returns null for an entry that names files, which a browser may not do. The password is never returned. */
export function formOfEntry({ name, endpoints, tls, kubernetes, auth, scope }: ConfigCluster) {
  const isInForm = endpoints && !tls && !kubernetes && (auth === undefined || auth.password !== undefined)
  return isInForm
    ? {
        endpoints: endpoints.join(', '),
        user: auth?.user ?? '',
        include: scope?.include?.join(', ') ?? '',
        passwordVersion: auth ? versionOf(name, auth) : null,
      }
    : null
}

/** The key never leaves this process, so a version cannot be used to test a guessed password. */
const versionKey = randomBytes(32)

const versionOf = (name: string, auth: ConfigCluster['auth']) =>
  createHmac('sha256', versionKey)
    .update(JSON.stringify([name, auth?.password]))
    .digest('hex')
    .slice(0, 16)

/** As in etcdctl, the user can be `NAME:PASSWORD` if no password is given. */
function authOf({ user = '', password }: ConnectionInput): ConfigCluster['auth'] {
  const written = user.trim()
  if (written === '' && !password) return undefined
  if (written === '') throw badRequest('password', 'A password needs a user.')
  if (password) return { user: written, password }
  const [, name, inline] = /^([^:]+):(.+)$/s.exec(written) ?? []
  if (name === undefined) throw badRequest('password', 'Enter the password of this user.')
  return { user: name, password: inline }
}
