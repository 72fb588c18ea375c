import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import { listIn, objectIn, textIn } from './json'

/**
 * Finds what denied a request from the response's error message. The message itself is not stored, because a webhook,
 * policy or validation error can quote the values of the object.
 */

/** The first matching pattern applies. Its capture group, if any, names the object that denied the request. */
const deniers: readonly (readonly [kind: string, pattern: RegExp])[] = [
  ['Webhook', /^(?:[^:]*: )?admission webhook "([\w.-]+)" denied the request/],
  ['FailedWebhook', /^Internal error occurred: failed calling webhook "([\w.-]+)"/],
  ['ValidatingAdmissionPolicy', /ValidatingAdmissionPolicy '([\w.-]+)'(?: with binding '[^']*')? denied request/],
  ['PodDisruptionBudget', /^The disruption budget ([\w.-]+) (?:needs|is still being processed|does not allow)/],
  ['ResourceQuota', /forbidden: (?:exceeded|failed) quota: ([\w.-]+)/],
  ['PodSecurity', /forbidden: violates PodSecurity "([\w.:]+)"/],
  ['LimitRange', /forbidden: \[?(?:maximum|minimum) \S+ usage per /],
  ['NamespaceTerminating', /forbidden: unable to create new content in namespace/],
  ['Authorization', /forbidden: User ".*" cannot /],
]

/** Only the start of a message is searched, which bounds the time for a long one. */
const maxSearchedLength = 1_000

/** Returns a kind and, if known, a name, such as `PodDisruptionBudget db`. Returns '' for any other response. */
export function denialOf(status: JsonObject): string {
  if (typeof status.code !== 'number' || status.code < 400) return ''
  const causes = listIn(objectIn(status, 'details'), 'causes').filter(isJsonObject)
  for (const source of [status, ...causes.slice(0, 1)]) {
    const message = textIn(source, 'message').slice(0, maxSearchedLength)
    for (const [kind, pattern] of deniers) {
      const match = pattern.exec(message)
      if (match !== null) return match[1] === undefined ? kind : `${kind} ${match[1]}`
    }
  }
  return ''
}
