import { randomUUID } from 'node:crypto'
import type { LinkInput, SignInInput } from '../contract'
import type { Clock } from '../core/clock'
import { AppError, badRequest } from '../core/errors'
import type { AccessStore, OperatorWriter, UserRow } from '../store'
import { hashPassword, verifyPassword } from './passwordHash'
import { hashOfSecret } from './secret'
import { clientAddressOf, type Sessions } from './sessions'
import { createSignInThrottle } from './signInThrottle'

/** Password sign-in and password links for local users. Each method returns the response headers for the browser. */
export interface Passwords {
  signIn(input: SignInInput, request: Headers): Promise<Headers>
  useLink(input: LinkInput, request: Headers): Promise<Headers>
  /** Changes the password and ends the user's other sessions. */
  change(input: { current: string; password: string }, request: Headers): Promise<Headers>
}

/** Each check needs 32 MiB and about 100 ms of CPU, so more concurrency would only add latency. */
const maxConcurrentChecks = 16

export function createPasswords(options: {
  store: AccessStore
  operator: OperatorWriter
  sessions: Sessions
  clock: Pick<Clock, 'nowMs'>
}): Passwords {
  const { store, operator, sessions, clock } = options
  const throttle = createSignInThrottle()
  let checks = 0

  async function check(user: UserRow | null, input: SignInInput, request: Headers): Promise<boolean> {
    const attempt = {
      name: input.name.toLowerCase(),
      address: clientAddressOf(request),
      isKnownBrowser: sessions.isKnownBrowser(user, request),
    }
    await throttle.take(attempt)
    if (checks >= maxConcurrentChecks) {
      throw new AppError('TOO_MANY_REQUESTS', 'Too many sign-ins are in progress. Try again shortly.', {
        detail: { retryAfterS: 1 },
      })
    }
    checks++
    try {
      const isCorrect = await verifyPassword(input.password, user?.password ?? null)
      if (isCorrect) await throttle.forget(attempt)
      return isCorrect
    } finally {
      checks--
    }
  }

  return {
    async signIn(input, request) {
      const user = await store.userNamed(input.name)
      if ((await check(user, input, request)) && user !== null) {
        const headers = await sessions.start(user, request)
        // A new password ends only the sessions that exist, so it may have been set during the check.
        if ((await store.userNamed(input.name))?.password === user.password) return headers
      }
      throw new AppError('UNAUTHENTICATED', 'Incorrect name or password.', { subject: 'password' })
    },
    async useLink({ link, name, password }, request) {
      const secret = hashOfSecret(link)
      const nowMs = clock.nowMs()
      // The link is checked first, so that an unauthenticated client cannot trigger the expensive hashing.
      if (!(await store.isLink(secret, nowMs))) throw linkExpired()
      const hash = await hashPassword(password)
      const newUser = name === undefined ? null : firstAdmin(name, hash, nowMs)
      const user = await operator.as('whoever opened the link').useLink(secret, nowMs, { password: hash, newUser })
      if (user === null) throw linkExpired()
      return sessions.start(user, request)
    },
    async change({ current, password }, request) {
      const found = await sessions.find(request)
      if (found === null || found.user.password === null) {
        throw new AppError('PERMISSION_DENIED', 'You can only change your password if you signed in with a password.')
      }
      const { user } = found
      if (!(await check(user, { name: user.name, password: current }, request))) {
        throw badRequest('current', 'The current password is incorrect.')
      }
      const changed = { ...user, password: await hashPassword(password) }
      await operator.as(user.name).saveUser(changed, user)
      return sessions.start(changed, request)
    },
  }
}

function linkExpired(): AppError {
  return new AppError('NOT_FOUND', 'This link has expired or has already been used. Ask an admin for a new link.', {
    subject: 'link',
  })
}

function firstAdmin(name: string, password: string, createdMs: number): UserRow {
  const all = { role: 'admin', clusters: null, namespaces: null } as const
  return { id: `user-${randomUUID()}`, name, subject: null, password, createdMs, seenMs: null, ...all }
}
