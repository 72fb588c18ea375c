import type { LostSight } from '../contract'
import type { Clock } from '../core/clock'
import { limits } from '../core/cluster/limits'
import { timeOf } from '../core/time/instant'
import type { ReadEvidence } from './apiserver/readEvidence'
import type { WatchGuard } from './apiserver/watchGuard'
import type { CollectorStatus, CollectorView } from './collectorStatus'
import type { Confirmations } from './confirmations'
import type { MemberSight } from './memberSight'
import type { MembersView, MemberWatch } from './members'
import { exactWithinMs, type HeadTimeline } from './recording/headTimeline'
import type { RenewalTracker } from './recording/renewalTracker'
import type { WriteSilence } from './recording/writeSilence'
import { recordingSamples, seesRenewals, sightSamples, silenceSamples } from './recordingSamples'

/** A silence that an earlier collector reported had lasted at least this long. */
const minSilenceMs = limits.writeSilenceSeconds.warning * 1000

/** A change needs this long from its arrival to its commit, besides the commit interval. */
const storingMs = 1_000

interface Parts {
  readonly confirmations: Confirmations
  readonly heads: HeadTimeline
  readonly renewals: Pick<RenewalTracker, 'completeThrough'>
  readonly commitIntervalMs: number
  readonly silence: WriteSilence
  readonly status: Pick<CollectorStatus, 'view'>
  readonly members: Pick<MemberWatch, 'view' | 'headRevision' | 'polledMs' | 'scrapedMs'>
  /** Absent on a direct connection. */
  readonly guard: Pick<WatchGuard, 'reopen'> | undefined
  /** Absent on a direct connection. */
  readonly evidence: Pick<ReadEvidence, 'readMs' | 'hasBacklog'> | undefined
  readonly sight: MemberSight
  readonly lostInPrometheus: () => LostSight | null
  readonly clock: Clock
}

/** Gathers the fields of the status document from which `freshnessOf` answers, and the matching samples. */
export function createFreshnessEvidence(parts: Parts) {
  const { confirmations, heads, renewals, silence, status, members, guard, evidence, sight, clock } = parts
  if (members.polledMs === undefined && confirmations.atMs('members') !== undefined) {
    confirmations.forget('members')
    confirmations.forget('metrics')
  }
  /** Set while the writes have stopped. Time in which no renewal could have been seen does not advance `seenMs`. */
  let stopped: { readonly sinceMs: number; readonly seenMs: number } | null = null
  let writtenMs: number | null = null
  let hadLostPermissions = confirmations.hasLostPermissions

  function missingMembers(view: MembersView | null): LostSight | null {
    if (evidence !== undefined) return view?.unscraped ?? parts.lostInPrometheus()
    // Behind a load balancer, polls reach single members only now and then. So only the loss of all of them counts.
    if (!confirmations.isOverdue('members')) return null
    const cause = view?.error ?? view?.members[0]?.error ?? 'The polls get no response.'
    return { members: view?.members.map(({ name, id }) => name || id) ?? [], cause }
  }

  /** Until when the history is complete, if a working recording would be further. */
  function behindSinceMs({ storedRevision, lagMs }: CollectorView): number | undefined {
    if (storedRevision === null) return undefined
    const graceMs = parts.commitIntervalMs + storingMs
    // No watch of an API server has every revision, so one that is missing proves a backlog only with other signs.
    const knownMs = confirmations.atMs('keys')
    const isStored = lagMs === null || lagMs <= exactWithinMs + graceMs || clock.nowMs() - (knownMs ?? 0) < lagMs
    const isComplete = evidence?.hasBacklog === false && isStored
    const through = isComplete ? undefined : renewals.completeThrough(storedRevision)
    if (heads.knownUntilMs(through) !== undefined) return heads.behindSinceMs(through, graceMs)
    // This collector has not yet reached the first revision that it saw.
    return knownMs !== undefined && clock.nowMs() - knownMs > exactWithinMs + graceMs ? knownMs : undefined
  }

  function toStored() {
    const [recording, view] = [status.view(members.headRevision()), members.view()]
    const [nowMs, polledMs] = [clock.nowMs(), members.polledMs?.() ?? null]
    // The first read of a cluster is its own evidence.
    if (recording.state === 'live' && confirmations.atMs('keys') === undefined)
      confirmations.confirm('keys', recording.sinceMs)
    const isRecording = recording.state === 'live' || recording.state === 'backfilling'
    const { storedRevision, headRevision } = recording
    if (guard === undefined && isRecording && storedRevision !== null) {
      const areOnlyWaiting = headRevision !== null && headRevision <= storedRevision
      const through = areOnlyWaiting ? renewals.completeThrough(storedRevision) : storedRevision
      confirmations.confirm('keys', heads.knownUntilMs(through))
    }
    const behindMs = isRecording ? behindSinceMs(recording) : undefined
    for (const { id, observed, healthy } of view?.members ?? []) {
      if (observed || healthy) confirmations.confirm('members', polledMs)
      confirmations.confirm('metrics', members.scrapedMs(id))
    }
    const stored = confirmations.toStored(view?.unreadable)
    // An open watch outlives its permission by minutes. Reopening all of them shows the whole new role at once.
    if (confirmations.hasLostPermissions && !hadLostPermissions) guard?.reopen()
    hadLostPermissions = confirmations.hasLostPermissions

    const reachedMs = evidence === undefined ? nowMs : evidence.readMs
    const seen = sight.check({
      nowMs,
      members: view?.members ?? [],
      missing: missingMembers(view),
      reachedMs: isRecording ? reachedMs : null,
      servedMs: evidence?.readMs ?? writtenMs,
    })

    const isCurrent = !confirmations.isOverdue('keys') && seesRenewals(recording, view, stored.outdatedResources)
    const sinceMs = silence.check(nowMs, isCurrent)
    // Behind an HTTP proxy, this silence is the only sign that the watches are on an API server which lost etcd.
    if (sinceMs !== null && stopped === null) guard?.reopen()
    const seenMs = isCurrent ? nowMs : (stopped?.seenMs ?? confirmations.atMs('keys') ?? nowMs)
    stopped = sinceMs === null ? null : { sinceMs, seenMs: Math.max(seenMs, sinceMs + minSilenceMs) }
    return {
      ...stored,
      ...seen,
      ...silence.toStored(),
      ...(behindMs !== undefined && { behindSince: timeOf(behindMs) }),
    }
  }

  return {
    toStored,
    samples(isOverloaded: boolean) {
      const { outdatedResources, lostSight } = toStored()
      return [
        ...recordingSamples(status.view(members.headRevision()), isOverloaded, members.view(), outdatedResources),
        ...sightSamples(lostSight),
        ...(stopped === null ? [] : silenceSamples(stopped.sinceMs, stopped.seenMs, members.view())),
      ]
    },
    /** Takes note of a new change. A backlog does not count. */
    noteChange(receivedMs: number): void {
      writtenMs = receivedMs
    },
    /** The API server's own metrics are no substitute for those of known members. */
    noteApiScrape(atMs: number): void {
      if (!members.view()?.members.length) confirmations.confirm('metrics', atMs)
    },
  }
}
