import { etcdError } from './etcdError'
import { textOfKey } from './keyspace'

/** A cluster's users, roles, tokens and permission checks. Keys are latin1 strings, which sort like bytes. */

export interface Permission {
  /** As in authpb: 0 is read, 1 is write, and 2 is both. */
  readonly type: 0 | 1 | 2
  readonly key: Uint8Array
  readonly rangeEnd: Uint8Array
}

interface User {
  /** Null if the user can log in only with a certificate. */
  password: string | null
  readonly roles: Set<string>
}

/** The user name of the caller, or null without a token. */
export type EtcdUserName = string | null

const read = 0
const write = 1
/** The end of an unbounded range. */
const toEnd = null

export class Auth {
  isEnabled = false
  revision = 1n
  readonly users = new Map<string, User>()
  readonly roles = new Map<string, Permission[]>()
  readonly #tokens = new Map<string, string>()
  readonly #newToken: () => string

  constructor(random: () => number) {
    this.#newToken = () => Array.from({ length: 16 }, () => letters[Math.floor(random() * letters.length)]).join('')
  }

  enable(): void {
    const root = this.users.get('root')
    if (root === undefined) throw etcdError('rootUserMissing')
    if (!root.roles.has('root')) throw etcdError('rootRoleMissing')
    this.isEnabled = true
    this.revision++
  }

  disable(): void {
    this.isEnabled = false
    this.#tokens.clear()
    this.revision++
  }

  logIn(name: string, password: string): string {
    if (!this.isEnabled) throw etcdError('authNotEnabled')
    const user = this.users.get(name)
    if (user === undefined || user.password === null || user.password !== password) throw etcdError('authFailed')
    const token = this.#newToken()
    this.#tokens.set(token, name)
    return token
  }

  /** Simulates expiry. The next call with an existing token is rejected. */
  expireTokens(): void {
    this.#tokens.clear()
  }

  callerOf(token: string | null): EtcdUserName {
    if (!this.isEnabled || token === null) return null
    const name = this.#tokens.get(token)
    if (name === undefined) throw etcdError('invalidToken')
    return name
  }

  checkRoot(caller: EtcdUserName): void {
    if (!this.isEnabled) return
    if (caller === null) throw etcdError('userEmpty')
    if (!this.users.get(caller)?.roles.has('root')) throw etcdError('permissionDenied')
  }

  checkRead(caller: EtcdUserName, key: Uint8Array, rangeEnd: Uint8Array): void {
    this.#check(caller, key, rangeEnd, read)
  }

  checkWrite(caller: EtcdUserName, key: Uint8Array, rangeEnd: Uint8Array): void {
    this.#check(caller, key, rangeEnd, write)
  }

  user(name: string): User {
    const user = this.users.get(name)
    if (user === undefined) throw etcdError('userNotFound')
    return user
  }

  role(name: string): Permission[] {
    const permissions = this.roles.get(name)
    if (permissions === undefined && name !== 'root') throw etcdError('roleNotFound')
    return permissions ?? []
  }

  #check(caller: EtcdUserName, key: Uint8Array, rangeEnd: Uint8Array, wanted: typeof read | typeof write): void {
    if (!this.isEnabled) return
    if (caller === null) throw etcdError('userEmpty')
    const roles = this.users.get(caller)?.roles ?? new Set()
    if (roles.has('root')) return
    const granted = [...roles].flatMap((role) => this.roles.get(role) ?? [])
    const intervals = granted.filter(({ type }) => type === wanted || type === 2).map(intervalOf)
    if (!covers(intervals, intervalOf({ key, rangeEnd }))) throw etcdError('permissionDenied')
  }
}

const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'

interface Interval {
  readonly from: string
  readonly end: string | null
}

function intervalOf({ key, rangeEnd }: Pick<Permission, 'key' | 'rangeEnd'>): Interval {
  const from = textOfKey(key)
  if (rangeEnd.length === 0) return { from, end: `${from}\0` }
  return { from, end: rangeEnd.length === 1 && rangeEnd[0] === 0 ? toEnd : textOfKey(rangeEnd) }
}

/** Adjacent or overlapping grants count as one. */
function covers(granted: readonly Interval[], wanted: Interval): boolean {
  let reached = wanted.from
  for (const { from, end } of [...granted].sort((a, b) => (a.from < b.from ? -1 : 1))) {
    if (from > reached) return false
    if (end === toEnd) return true
    if (end > reached) reached = end
    if (wanted.end !== toEnd && reached >= wanted.end) return true
  }
  return false
}
