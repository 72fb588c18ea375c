import { dayMs } from '../../core/time/lengths'
import { badSetting } from '../badSetting'
import { boundedDurationMs } from '../durations'
import { type Environment, readFlag } from '../environment'
import type { ReadConfig } from '../file/configFile'
import type { AccessSettings } from '../settings'
import { identitySettings } from './identitySettings'

/** Reads the `access` section of the configuration file and the environment variables for sign-in. */

const sessionBoundsMs = { min: 60_000, max: 365 * dayMs }

export function configAccess(
  config: ReadConfig | null,
  context: {
    env: Environment
    folder: string
    trustedProxies: readonly string[]
    isRemotelyReachable: boolean
    insecure: boolean
  },
): AccessSettings {
  const access = config?.content.access ?? {}
  const where = (...path: (string | number)[]) => config?.where(['access', ...path]) ?? 'access'
  const sessionDurationMs = (name: 'idle' | 'max', defaultMs: number) => {
    const written = access.sessions?.[name]
    return written === undefined
      ? defaultMs
      : boundedDurationMs(written, () => where('sessions', name), sessionBoundsMs)
  }
  const identities = identitySettings(config, context)
  const hasExternalIdentities = identities.oidc !== null || identities.proxyIdentity !== null
  const isSignInRequested =
    readFlag(context.env, 'ETCDSCOPE_SIGN_IN') || access.signIn === true || hasExternalIdentities
  if (isSignInRequested && context.insecure) {
    const subject = hasExternalIdentities ? 'access' : access.signIn === true ? where('signIn') : 'ETCDSCOPE_SIGN_IN'
    throw badSetting(
      subject,
      `${subject} requires sign-in, but ETCDSCOPE_INSECURE=1 disables authentication. Unset one of them.`,
    )
  }
  const signIn = isSignInRequested || (context.isRemotelyReachable && !context.insecure)
  return {
    signIn,
    ownerOnly: !signIn && !context.insecure,
    openMetrics: access.openMetrics ?? false,
    sessionIdleMs: sessionDurationMs('idle', 7 * dayMs),
    sessionMaxMs: sessionDurationMs('max', 30 * dayMs),
    ...identities,
  }
}
