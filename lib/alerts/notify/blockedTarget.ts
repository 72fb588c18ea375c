import { setTimeout as delay } from 'node:timers/promises'
import type { ChannelTarget } from '../../contract'
import { compilePolicy, type TargetPolicy } from './addressRules'
import { checkedAddresses, type Resolve, TargetRefusal } from './checkedTarget'

/** A page waits for this check. A slow or failed lookup is reported by the first delivery instead. */
const lookupTimeoutMs = 1_000

/** Why the policy would block deliveries to this target, or null. Nothing is sent to the target. */
export async function blockedTarget(
  target: ChannelTarget,
  policy: TargetPolicy,
  resolve: Resolve,
): Promise<string | null> {
  const host = target.kind === 'email' ? target.host : target.url && new URL(target.url).hostname
  if (policy.allowPrivate || !host) return null
  const checked = checkedAddresses(host, compilePolicy(policy), resolve).then(
    () => null,
    (error: unknown) => (error instanceof TargetRefusal ? error.message : null),
  )
  return Promise.race([checked, delay(lookupTimeoutMs, null, { ref: false })])
}
