import { setTimeout as delay } from 'node:timers/promises'
import type { ChannelTarget } from '../../../contract'
import { proxyFor } from '../../../core/outbound/proxyFor'
import { type AddressCheck, compilePolicy, type TargetPolicy } from './addressRules'
import { BlockedTargetError, checkedAddresses, checkProxiedTarget, type Resolve } from './checkedTarget'

/** The timeout is short because an API request is waiting. The first delivery reports a slow or failed lookup. */
const lookupTimeoutMs = 1_000

/** Returns why the policy would block deliveries to this target, or null. Nothing is sent to the target. */
export async function blockedTarget(
  target: ChannelTarget,
  policy: TargetPolicy,
  resolve: Resolve,
): Promise<string | null> {
  if (policy.allowPrivate) return null
  const checked = checkTarget(target, compilePolicy(policy), resolve).then(
    () => null,
    (error: unknown) => (error instanceof BlockedTargetError ? error.message : null),
  )
  return Promise.race([checked, delay(lookupTimeoutMs, null, { ref: false })])
}

async function checkTarget(target: ChannelTarget, check: AddressCheck, resolve: Resolve): Promise<unknown> {
  if (target.kind === 'email') return checkedAddresses(target.host, check, resolve)
  if (!target.url) return
  const url = new URL(target.url)
  return proxyFor(url) === null
    ? checkedAddresses(url.hostname, check, resolve)
    : checkProxiedTarget(url, check, resolve)
}
