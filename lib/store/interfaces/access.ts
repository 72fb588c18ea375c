import type { Grant } from '../../contract'

/**
 * Users, sessions, sign-in links and API tokens. Only the hashes of secrets are stored. OperatorWriter changes users
 * and tokens. AccessStore writes sessions and the times of last use.
 */

export interface UserRow extends Grant {
  readonly id: string
  readonly name: string
  /** The issuer and subject at the identity provider. Null for a local user. */
  readonly subject: string | null
  /** The password hash, in the format of lib/access/passwordHash.ts. Null if the user has no password. */
  readonly password: string | null
  readonly createdMs: number
  readonly seenMs: number | null
}

export interface SessionRow {
  /** The hash of the session's secret. */
  readonly id: string
  readonly userId: string
  readonly createdMs: number
  readonly usedMs: number
  readonly endsMs: number
  readonly address: string | null
  /** The browser's User-Agent header. */
  readonly agent: string | null
}

export interface TokenRow extends Grant {
  readonly id: string
  readonly name: string
  readonly hash: string
  readonly createdMs: number
  /** The name of the user who created the token. Null if sign-in was off. */
  readonly createdBy: string | null
  /** Null if the token never expires. */
  readonly endsMs: number | null
  readonly usedMs: number | null
}

/** The data that authentication reads and writes. API queries never receive this store. */
export interface AccessStore {
  users(): Promise<UserRow[]>
  user(id: string): Promise<UserRow | null>
  /** Finds a local user by name, ignoring case. */
  userNamed(name: string): Promise<UserRow | null>
  userOfSubject(subject: string): Promise<UserRow | null>

  sessions(): Promise<SessionRow[]>
  sessionOf(id: string): Promise<{ session: SessionRow; user: UserRow } | null>
  /** Stores the session, and deletes all expired ones. */
  startSession(session: SessionRow): Promise<void>
  touchSession(id: string, nowMs: number): Promise<void>
  /** Returns false if the session does not exist. */
  endSession(id: string): Promise<boolean>

  /** Whether the sign-in link exists and has not expired. */
  isLink(hash: string, nowMs: number): Promise<boolean>

  tokens(): Promise<TokenRow[]>
  tokenOf(hash: string): Promise<TokenRow | null>
  touchToken(id: string, nowMs: number): Promise<void>
  close(): Promise<void>
}

export interface AccessOperator {
  /**
   * Creates or replaces a user. Changing the password, role or scope ends the user's sessions. Rejects with BAD_REQUEST
   * if another local user has the name, or if the stored user no longer has the password, role and scope of `expected`.
   */
  saveUser(user: UserRow, expected?: UserRow): Promise<void>
  /** Also deletes the user's sessions. Returns false if the user does not exist. */
  deleteUser(id: string): Promise<boolean>
  /** Returns the number of ended sessions. */
  endSessions(userId: string): Promise<number>
  /** Adds a single-use link, which replaces the user's others unless it keeps them. One with a null `userId` creates an admin. */
  addLink(link: { hash: string; userId: string | null; endsMs: number; keepsOthers?: boolean }): Promise<void>
  /**
   * Consumes a link and the others of its user, and sets the password hash. A link without a user creates `newUser`, and
   * rejects with BAD_REQUEST if that is null. Returns null if the link does not exist or has expired.
   */
  useLink(hash: string, nowMs: number, given: { password: string; newUser: UserRow | null }): Promise<UserRow | null>
  /** Rejects with BAD_REQUEST if another token has the name. */
  createToken(token: TokenRow): Promise<void>
  /** Returns false if the token does not exist. */
  deleteToken(id: string): Promise<boolean>
}
