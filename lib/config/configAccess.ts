import { badSetting } from './badSetting'
import type { ReadConfig } from './configFile'
import { boundedDurationMs } from './durations'
import { type Environment, readFlag } from './environment'
import { identitySettings } from './identitySettings'
import type { AccessSettings } from './settings'

/** Reads the `access` section of the configuration file and the environment variables for sign-in. */

const dayMs = 86_400_000
const sessionBoundsMs = { min: 60_000, max: 365 * dayMs }

export function configAccess(
  config: ReadConfig | null,
  around: {
    env: Environment
    folder: string
    trustedProxies: readonly string[]
    isReachedFromElsewhere: boolean
    insecure: boolean
  },
): AccessSettings {
  const access = config?.content.access ?? {}
  const where = (...path: (string | number)[]) => config?.where(['access', ...path]) ?? 'access'
  const lasts = (name: 'idle' | 'max', otherwiseMs: number) => {
    const written = access.sessions?.[name]
    return written === undefined
      ? otherwiseMs
      : boundedDurationMs(written, () => where('sessions', name), sessionBoundsMs)
  }
  const identities = identitySettings(config, around)
  const comeFromElsewhere = identities.oidc !== null || identities.proxyIdentity !== null
  const asked = readFlag(around.env, 'ETCDSCOPE_SIGN_IN') || access.signIn === true || comeFromElsewhere
  if (asked && around.insecure) {
    const subject = comeFromElsewhere ? 'access' : access.signIn === true ? where('signIn') : 'ETCDSCOPE_SIGN_IN'
    throw badSetting(
      subject,
      `${subject} requires sign-in, but ETCDSCOPE_INSECURE=1 disables authentication. Unset one of them.`,
    )
  }
  return {
    signIn: asked || (around.isReachedFromElsewhere && !around.insecure),
    openMetrics: access.openMetrics ?? false,
    sessionIdleMs: lasts('idle', 7 * dayMs),
    sessionMaxMs: lasts('max', 30 * dayMs),
    ...identities,
  }
}
