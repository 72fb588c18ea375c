import { hourMs } from '../core/time/lengths'
import type { AccessOperator, AccessStore, UserRow } from '../store'
import { hashOfSecret, newSecret } from './secret'

/** The first admin's link expires sooner, because it is printed to the terminal, which may be a shared log. */
const firstAdminLinkMs = hourMs
const userLinkMs = 72 * hourMs

export interface SignInLink {
  /** The path is relative to the base URL. The secret is in the fragment, so no server or proxy can log it. */
  readonly path: string
  readonly endsMs: number
}

/**
 * Creates a single-use link for setting a password, replacing any earlier link unless `keepsOthers` is set. If `user` is
 * null, the link creates an admin account for whoever opens it.
 */
export async function createSignInLink(
  operator: Pick<AccessOperator, 'addLink'>,
  user: Pick<UserRow, 'id' | 'name'> | null,
  nowMs: number,
  { keepsOthers = false } = {},
): Promise<SignInLink> {
  const secret = newSecret()
  const endsMs = nowMs + (user === null ? firstAdminLinkMs : userLinkMs)
  await operator.addLink({ hash: hashOfSecret(secret), userId: user?.id ?? null, endsMs, keepsOthers })
  const name = user === null ? '' : `&name=${encodeURIComponent(user.name)}`
  return { path: `/sign-in#link=${secret}${name}`, endsMs }
}

/** Returns true if an unrestricted admin is able to sign in. */
export async function hasAdmin(store: Pick<AccessStore, 'users'>): Promise<boolean> {
  return (await store.users()).some(
    ({ role, clusters, namespaces, password, subject }) =>
      role === 'admin' && clusters === null && namespaces === null && (password !== null || subject !== null),
  )
}
