import type { JsonObject } from '../decode/decodeObject'
import { labelsOf, objectIn, objectsIn, textIn, textsIn } from './paths'
import { matchesSelector } from './selectors'

/** Evaluates NetworkPolicies by their selectors. Ports and IP blocks are assumed to match, so only a denial is certain. */

export type PolicyType = 'Ingress' | 'Egress'

export interface Peer {
  readonly labels: JsonObject
  readonly namespace: JsonObject | null
  /** The NetworkPolicies in the peer's namespace. */
  readonly policies: readonly JsonObject[]
}

/** Returns a policy's rules for Pods with these labels, or null if the policy does not apply to them in `direction`. */
export function rulesFor(policy: JsonObject | null, labels: JsonObject, direction: PolicyType): JsonObject[] | null {
  const applies =
    textsIn(policy, 'spec.policyTypes').includes(direction) &&
    matchesSelector(objectIn(policy, 'spec.podSelector'), labels)
  return applies ? objectsIn(policy, `spec.${direction.toLowerCase()}`) : null
}

function admits(own: Peer, other: Peer, direction: PolicyType): boolean {
  const lists = own.policies.map((one) => rulesFor(one, own.labels, direction)).filter((one) => one !== null)
  const matches = (peer: JsonObject) =>
    peer.ipBlock !== undefined ||
    (matchesSelector(objectIn(peer, 'podSelector'), other.labels) &&
      (peer.namespaceSelector === undefined
        ? textIn(own.namespace, 'metadata.name') === textIn(other.namespace, 'metadata.name')
        : matchesSelector(objectIn(peer, 'namespaceSelector'), labelsOf(other.namespace))))
  const peersOfRules = lists.flat().map((rule) => objectsIn(rule, direction === 'Ingress' ? 'from' : 'to'))
  return lists.length === 0 || peersOfRules.some((peers) => peers.length === 0 || peers.some(matches))
}

export const isBlocked = (client: Peer, server: Peer): boolean =>
  !admits(client, server, 'Egress') || !admits(server, client, 'Ingress')
