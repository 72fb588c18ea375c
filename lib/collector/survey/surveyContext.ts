import type { ClusterSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { errorMessage } from '../../core/errors'
import type { Facts, MemberFacts, ReadObject } from '../../doctor/facts'

export interface SurveyContext {
  readonly settings: ClusterSettings
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Recognizes the distribution. It is passed in, because the signs belong to a higher layer. */
  readonly recognize: (
    read: ReadObject,
    members: readonly Pick<MemberFacts, 'name' | 'clientUrls' | 'peerUrls'>[],
  ) => Promise<Pick<Facts, 'distribution' | 'isFenced'>>
  /** Receives a sentence about something that could not be read. */
  readonly note: (text: string) => void
}

/** The deadline of one request to a member. */
export const deadlineMs = 3_000

export const orNothing = <T>(work: Promise<T>) => work.catch(() => undefined)
export const unreadEndpoint = (error: unknown) => `An endpoint of etcd was not read. ${errorMessage(error)}`
