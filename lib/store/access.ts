import type { Grant } from '../contract'

/**
 * Users, sessions, links and API tokens as the store keeps them. Secrets are known by their hash alone. Who writes what:
 * - people, through the screens and with a link: users and tokens (OperatorWriter);
 * - signing in and out: sessions, and when something was last used (AccessStore).
 */

export interface UserRow extends Grant {
  readonly id: string
  readonly name: string
  /** Issuer and subject at a provider of identities; null: a local user. */
  readonly subject: string | null
  /** As lib/access/password.ts writes it; null: there is none. */
  readonly password: string | null
  readonly createdMs: number
  readonly seenMs: number | null
}

export interface SessionRow {
  /** The hash of its secret. */
  readonly id: string
  readonly userId: string
  readonly createdMs: number
  readonly usedMs: number
  readonly endsMs: number
  readonly address: string | null
  /** What the browser says of itself. */
  readonly agent: string | null
}

export interface TokenRow extends Grant {
  readonly id: string
  readonly name: string
  readonly hash: string
  readonly createdMs: number
  /** Name of who made it; null: nobody had to sign in. */
  readonly createdBy: string | null
  /** Null: never. */
  readonly endsMs: number | null
  readonly usedMs: number | null
}

/** What signing in needs to know and keep; never part of what queries are given. */
export interface AccessStore {
  users(): Promise<UserRow[]>
  user(id: string): Promise<UserRow | null>
  /** A local user, whatever the case of the letters. */
  userNamed(name: string): Promise<UserRow | null>
  userOfSubject(subject: string): Promise<UserRow | null>

  sessions(): Promise<SessionRow[]>
  sessionOf(id: string): Promise<{ session: SessionRow; user: UserRow } | null>
  /** Also forgets those that have ended. */
  startSession(session: SessionRow): Promise<void>
  touchSession(id: string, nowMs: number): Promise<void>
  /** False when there was none. */
  endSession(id: string): Promise<boolean>

  /** Whether a link could be used now. */
  isLink(hash: string, nowMs: number): Promise<boolean>

  tokens(): Promise<TokenRow[]>
  tokenOf(hash: string): Promise<TokenRow | null>
  touchToken(id: string, nowMs: number): Promise<void>
  close(): Promise<void>
}

/** What people change of who may do what. */
export interface AccessOperator {
  /**
   * Creates or replaces. Where password, role or limits change, the user's sessions end. Rejects with BAD_REQUEST naming
   * `name` when another local user has it.
   */
  saveUser(user: UserRow): Promise<void>
  /** With their sessions. False when there was none. */
  deleteUser(id: string): Promise<boolean>
  /** Returns how many there were. */
  endSessions(userId: string): Promise<number>
  /** A link that works once, in place of the one before it; `userId` null: it makes an admin. */
  addLink(link: { hash: string; userId: string | null; endsMs: number }): Promise<void>
  /**
   * Uses a link up and sets the password hash of its user. A link without a user creates `newUser`, and rejects with
   * BAD_REQUEST without one. Null if there is no such link, or if it expired before `nowMs`.
   */
  useLink(hash: string, nowMs: number, given: { password: string; newUser: UserRow | null }): Promise<UserRow | null>
  /** Rejects with BAD_REQUEST naming `name` when another token has it. */
  createToken(token: TokenRow): Promise<void>
  /** False when there was none. */
  deleteToken(id: string): Promise<boolean>
}
