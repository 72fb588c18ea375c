import type { Timeline } from './timeline'

/** The certificates that etcdscope has seen. `createCertificateSampler` names them in the label `endpoint`. */

export interface Certificate {
  readonly use: 'server' | 'peer' | 'authority' | 'own'
  readonly endpoint: string
  /** Empty for a CA, for etcdscope's own certificate and for an endpoint that several members share. */
  readonly member: string
  /** Returns the end of its validity as it was known in a step, or NaN. */
  readonly expiryMsAt: (step: number) => number
}

function useOf(endpoint: string): Certificate['use'] {
  if (endpoint.startsWith('peer ')) return 'peer'
  if (endpoint.startsWith('CA ')) return 'authority'
  return endpoint.startsWith('client certificate') ? 'own' : 'server'
}

export function certificatesOf(timeline: Timeline): Certificate[] {
  return timeline.namesOf('certificateExpiry', 'peer').flatMap((endpoint) =>
    timeline.namesOf('certificateExpiry', 'member').flatMap((member) => {
      const seconds = timeline.values('certificateExpiry', member, endpoint)
      if (seconds.every(Number.isNaN)) return []
      return {
        use: useOf(endpoint),
        endpoint,
        member,
        expiryMsAt: (step: number) => 1_000 * (seconds[step] ?? Number.NaN),
      }
    }),
  )
}

/** Returns an expired certificate on which etcdscope's own connections to a member depend. */
export function expiredFor(timeline: Timeline, member: string, atMs: number): Certificate | undefined {
  const step = timeline.stepAt(atMs)
  return certificatesOf(timeline).find(
    (one) => (one.use === 'server' ? one.member === member : one.use !== 'peer') && one.expiryMsAt(step) <= atMs,
  )
}
