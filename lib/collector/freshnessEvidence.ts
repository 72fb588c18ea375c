import type { Clock } from '../core/clock'
import { limits } from '../core/cluster/limits'
import type { WatchGuard } from './apiserver/watchGuard'
import type { CollectorStatus } from './collectorStatus'
import type { Confirmations } from './confirmations'
import type { MemberWatch } from './members'
import type { WriteSilence } from './recording/writeSilence'
import { recordingSamples, seesRenewals, silenceSamples } from './recordingSamples'

/** A silence that an earlier collector reported had lasted at least this long. */
const minSilenceMs = limits.writeSilenceSeconds.warning * 1000

interface Parts {
  readonly confirmations: Confirmations
  readonly silence: WriteSilence
  readonly status: Pick<CollectorStatus, 'view'>
  readonly members: Pick<MemberWatch, 'view' | 'headRevision' | 'polledMs' | 'scrapedMs'>
  /** Absent on a direct connection. */
  readonly guard: Pick<WatchGuard, 'reopen'> | undefined
  readonly clock: Clock
}

/** Gathers the fields of the status document from which `freshnessOf` answers, and the matching samples. */
export function createFreshnessEvidence({ confirmations, silence, status, members, guard, clock }: Parts) {
  if (members.polledMs === undefined && confirmations.atMs('members') !== undefined) {
    confirmations.forget('members')
    confirmations.forget('metrics')
  }
  /** Set while the writes have stopped. Time in which no renewal could have been seen does not advance `seenMs`. */
  let stopped: { readonly sinceMs: number; readonly seenMs: number } | null = null

  function toStored() {
    const [recording, view] = [status.view(members.headRevision()), members.view()]
    const [nowMs, polledMs] = [clock.nowMs(), members.polledMs?.() ?? null]
    // The first read of a cluster is its own evidence.
    if (recording.state === 'live' && confirmations.atMs('keys') === undefined)
      confirmations.confirm('keys', recording.sinceMs)
    if (guard === undefined) confirmations.notePoll(recording, polledMs)
    for (const { id, observed, healthy } of view?.members ?? []) {
      if (observed || healthy) confirmations.confirm('members', polledMs)
      confirmations.confirm('metrics', members.scrapedMs(id))
    }
    const stored = confirmations.toStored(view?.unreadable)

    const isCurrent = !confirmations.isOverdue('keys') && seesRenewals(recording, view, stored.outdatedResources)
    const sinceMs = silence.check(nowMs, isCurrent)
    // Behind an HTTP proxy, this silence is the only sign that the watches are on an API server which lost etcd.
    if (sinceMs !== null && stopped === null) guard?.reopen()
    const seenMs = isCurrent ? nowMs : (stopped?.seenMs ?? confirmations.atMs('keys') ?? nowMs)
    stopped = sinceMs === null ? null : { sinceMs, seenMs: Math.max(seenMs, sinceMs + minSilenceMs) }
    return { ...stored, ...silence.toStored() }
  }

  return {
    toStored,
    samples(isOverloaded: boolean) {
      const { outdatedResources } = toStored()
      return [
        ...recordingSamples(status.view(members.headRevision()), isOverloaded, members.view(), outdatedResources),
        ...(stopped === null ? [] : silenceSamples(stopped.sinceMs, stopped.seenMs, members.view())),
      ]
    },
    /** The API server's own metrics are no substitute for those of known members. */
    noteApiScrape(atMs: number): void {
      if (!members.view()?.members.length) confirmations.confirm('metrics', atMs)
    },
  }
}
