import type { RecoveryStep } from '../../contract/plain'
import type { Addressed } from '../etcdctl'
import { type Shell, sh } from '../shellQuote'

/** A step of a procedure, with what it does to the data. A test checks the order of these effects (ADR 0072). */

/** A file or a directory. A null host is the machine on which the operator runs etcdscope. */
export interface Place {
  readonly host: string | null
  readonly path: string
}

export type Effect =
  /** It can fail without harm, and finds a reason why a later step would fail. */
  | { readonly kind: 'require'; readonly what: 'programs' | 'space' | 'backup' | 'data' | 'settings' }
  /** It starts, stops or reconfigures a part of the cluster, and keeps all data. */
  | { readonly kind: 'change' }
  | { readonly kind: 'copy' | 'move'; readonly from: Place; readonly to: Place }
  /** It reads the whole database, and fails if that cannot be restored. */
  | { readonly kind: 'verify'; readonly place: Place }
  /** It deletes or overwrites everything at or under the place. */
  | { readonly kind: 'erase'; readonly place: Place }

export interface Step extends RecoveryStep {
  readonly effects: readonly Effect[]
}

export const step = (text: string, command?: Shell, ...effects: Effect[]): Step => ({
  text,
  ...(command && { command: command.text }),
  effects,
})

/** Leaves out the effects, which are not part of the API. */
export const printed = (steps: readonly Step[]): RecoveryStep[] => steps.map(({ effects: _, ...rest }) => rest)

export const change: Effect = { kind: 'change' }

/** It keeps a repeated procedure from overwriting what an earlier one saved. */
export const timestamp = sh`$(date +%Y%m%d-%H%M%S)`

/** The host in a member's URLs. Undefined if the member has none. */
export function addressOf({ peerUrls, clientUrls }: Addressed): string | undefined {
  const [url = ''] = [...peerUrls, ...clientUrls]
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, '') : undefined
}
