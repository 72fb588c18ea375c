import type { HealthStatus } from '../../../core/cluster/healthRule'

/** Infers health from common keywords in phases, condition types and reasons. */

const spaced = (text: string) =>
  text
    .replace(/([a-z])([A-Z])/g, '$1 $2')
    .replace(/[^a-zA-Z]+/g, ' ')
    .toLowerCase()
const anyOf = (words: string) => new RegExp(`\\b(${words.trim().split(/\s+/).join('|').replaceAll('_', ' ')})\\b`)

const failure =
  anyOf(`fail(s|ed|ing|ures?)? error(s|ed)? err degraded invalid unhealthy unavailable rejected denied refused
  aborted stalled broken unrecoverable crash\\w* expired exceeded timeout timed_out conflict(ed)? lost red fatal
  unreachable unable cannot misconfigured partially mismatch(ed)? incorrect forbidden unauthori[sz]ed violations?`)
/** These phrases name a failure although they contain a negation. */
const negatedFailure = anyOf('not_found not_allowed not_permitted not_supported')
const suspension = anyOf('paused suspended stopped hibernat(ed|ing) halted')
const progress =
  anyOf(`pending progress(ing)? waiting wait creating updating upgrading deleting terminating initiali[sz]ing
  provisioning reconciling starting restarting stopping scaling scheduling deploying installing issuing configuring applying
  syncing building migrating restoring recovering importing preparing processing promoting finali[sz]ing rolling queued
  requested accepting connecting bootstrapping yellow`)
const success =
  anyOf(`ready available healthy running active succeeded success(ful)? complete(d)? deployed established bound
  provisioned reconciled synced synchronized accepted programmed admitted installed applied connected created online green ok
  valid exists done finished stable up_to_date`)
const negation = anyOf('not no non')

/** Null if no word is recognized. */
export function healthFromKeywords(text: string): HealthStatus | null {
  const words = spaced(text.slice(0, 200))
  const isNegated = negation.test(words)
  if (negatedFailure.test(words)) return 'Degraded'
  if (failure.test(words)) return isNegated && /^(no|not|non) /.test(words) ? null : 'Degraded'
  if (suspension.test(words)) return isNegated ? null : 'Suspended'
  if (progress.test(words) || words === 'new') return 'Progressing'
  if (!success.test(words)) return null
  if (isNegated) return 'Degraded'
  // In a long message, "exists" or "running" may describe a problem, so only unambiguous words mean Healthy.
  const isSentence = text.trim().split(/\s+/, 5).length > 4
  return isSentence && !/\b(healthy|ready|successful(ly)?)\b/.test(words) ? null : 'Healthy'
}
