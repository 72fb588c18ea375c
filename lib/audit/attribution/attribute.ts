import { hullOf, intersect, overlaps, type TimeSpan } from '../../core/time/timeSpan'
import type { Attribution, StoredRequest } from '../../store'
import { type Candidates, candidatesOf } from './candidates'
import type { Evidence } from './evidence'
import type { VersionInContext } from './matchWeight'
import { type Sequence, sequencesOf } from './sequences'
import { type AuditedVersion, backlogMs, type RecordedChange } from './versions'
import { succeeded, userOf, type Write, writesOf } from './writes'

/**
 * Decides which API request made each change (docs/adr/0022-attribution.md). A version is the object as one change left
 * it. A step is a version with its neighbours. A write is a storage operation that a request may have made.
 */

/** If a change has more candidate users than this, none is stored. So long a list does not identify the author. */
const maxCandidates = 10

/** Returns one attribution for every version. The result does not depend on the order of `requests`. */
export async function attribute<Change extends RecordedChange>(
  versions: readonly AuditedVersion<Change>[],
  requests: readonly StoredRequest[],
  readEvidence: (change: Change) => Promise<Evidence>,
): Promise<Attribution[]> {
  const changes = new Map(versions.map(({ change }) => [change.revision, change]))
  const evidenceOf = async ({ version }: VersionInContext) => {
    const change = changes.get(version.change.revision)
    return change === undefined ? {} : readEvidence(change)
  }
  const firstPass: { sequence: Sequence; possible: Candidates }[] = []
  for (const sequence of sequencesOf(versions, requests.flatMap(writesOf))) {
    const { steps, writes } = sequence
    const windows = steps.map(({ version }) => version.possible)
    firstPass.push({ sequence, possible: candidatesOf(steps, writes, windows) })
    await yieldSometimes()
  }
  const offsetMs = clockOffset(firstPass)
  const attributions: Attribution[] = []
  for (const { sequence, possible } of firstPass) {
    attributions.push(...(await decide(sequence, possible, offsetMs, evidenceOf)))
    await yieldSometimes()
  }
  return attributions
}

let yieldedMs = 0
/** Yields to the event loop, because recording and member polling share this process. */
async function yieldSometimes(): Promise<void> {
  if (performance.now() - yieldedMs < 10) return
  await new Promise(setImmediate)
  yieldedMs = performance.now()
}

/**
 * Estimates how far the API server's clock is ahead of etcdscope's. Changes that were recorded late give offsets that
 * are too low, so the upper quartile is used.
 */
function clockOffset(firstPass: readonly { sequence: Sequence; possible: Candidates }[]): number {
  const offsets = firstPass.flatMap(({ sequence, possible }) =>
    sequence.steps.flatMap(({ version: { change } }, index) => {
      const only = onlyOf(possible.remaining[index])
      return only && change.atSource === 'observed' ? only.request.atMs + only.request.tookMs - change.atMs : []
    }),
  )
  return offsets.sort((a, b) => a - b)[Math.floor(offsets.length * 0.75)] ?? 0
}

async function decide(
  sequence: Sequence,
  firstPass: Candidates,
  offsetMs: number,
  evidenceOf: (step: VersionInContext) => Promise<Evidence>,
): Promise<Attribution[]> {
  const { writes } = sequence
  let { steps } = sequence
  let recorded = steps.map(({ version: { change, recorded } }) => {
    if (change.atSource === 'observed') return shift(recorded, offsetMs)
    // The ends of an interval can come from either clock.
    return change.writtenBetween ? hullOf([recorded, shift(recorded, offsetMs)]) : recorded
  })
  let possible = firstPass
  let prompt = candidatesOf(steps, writes, recorded)
  let evidence: Evidence[] = []
  // `prompt` assumes that changes were recorded right after they were written, and `possible` allows for any delay.
  // Timing and order usually identify every author. Otherwise, the stored values are read for more evidence.
  const isSettled =
    prompt.score === possible.score &&
    steps.every((step, index) => isUnambiguous(step, possible.matching[index], prompt.remaining[index]))
  if (!isSettled) {
    evidence = await Promise.all(steps.map((step, at) => (firstPass.matching[at]?.length ? evidenceOf(step) : {})))
    steps = steps.map((step, index) => ({ ...step, wasTerminating: evidence[index]?.wasTerminating }))
    const stamped = (window: TimeSpan, index: number) => intersect(window, evidence[index]?.stamp ?? window)
    recorded = recorded.map(stamped)
    const widest = steps.map(({ version }, index) => stamped(version.possible, index))
    possible = candidatesOf(steps, writes, widest)
    prompt = candidatesOf(steps, writes, recorded)
    if (prompt.score !== possible.score) {
      const isLate = lateSteps(steps, prompt, possible)
      const windows = recorded.map((window, index) =>
        isLate[index] ? { ...window, fromMs: (widest[index] ?? window).fromMs } : window,
      )
      const allowingDelay = candidatesOf(steps, writes, windows)
      if (allowingDelay.score === possible.score) prompt = allowingDelay
    }
  }
  // Use the narrower `prompt` result only if it explains this object's changes as well as `possible` does.
  const remaining = prompt.score === possible.score ? prompt.remaining : withDisputedWrites(possible, prompt)
  return steps.map(({ version }, index) => {
    const { revision, origin } = version.change
    const window = recorded[index] ?? version.recorded
    const own = remaining[index] ?? []
    const others = origin === 'resync' && own.length > 0 ? missedWrites(steps[index], writes, remaining) : []
    const candidates = onePerUser([...own, ...others], version.change.atMs + offsetMs)
    const only = onlyOf(remaining[index])
    const isTimeConfirmed =
      only !== undefined && (evidence[index]?.stamp !== undefined || overlaps(only.during, window))
    // A value that was read again after a gap in history can combine several writes, so its author is never exact.
    const isExact = isTimeConfirmed && origin !== 'resync' && isCertain(only, index, revision, possible)
    return {
      revision,
      certainty: isExact ? 'exact' : candidates.length > 1 ? 'oneOf' : 'likely',
      candidates: candidates.length > maxCandidates ? [] : candidates.map(({ stored }) => stored),
    }
  })
}

/**
 * Flags the changes that were recorded late. Such a change has a candidate in `possible`, which allows for a recording
 * delay, but none in `prompt`. Changes within `backlogMs` of a late change are flagged too.
 */
function lateSteps(steps: readonly VersionInContext[], prompt: Candidates, possible: Candidates): boolean[] {
  const lateMs = steps.flatMap(({ version }, index) =>
    prompt.remaining[index]?.length === 0 && possible.remaining[index]?.length ? version.change.atMs : [],
  )
  return steps.map(({ version }) => lateMs.some((atMs) => Math.abs(atMs - version.change.atMs) <= backlogMs))
}

/** Returns the unmatched updates that fall in a gap in history. The value read after the gap includes their effects. */
function missedWrites(
  step: VersionInContext | undefined,
  writes: readonly Write[],
  explained: Candidates['remaining'],
): Write[] {
  if (step === undefined || step.version.change.op === 'delete') return []
  const { possible } = step.version
  const sincePrevious = { ...possible, fromMs: Math.max(possible.fromMs, step.previous?.recorded.fromMs ?? 0) }
  const used = new Set(explained.flat())
  return writes.filter(
    (write) => write.effect === 'update' && !used.has(write) && overlaps(write.during, sincePrevious),
  )
}

function isUnambiguous(
  { version }: VersionInContext,
  matches: readonly Write[] = [],
  remaining: readonly Write[] = [],
): boolean {
  if (matches.length === 0) return true
  const needsFinalizers = version.change.op === 'delete' && remaining.some(({ effect }) => effect === 'update')
  return version.change.atSource === 'observed' && !needsFinalizers && new Set(remaining.map(userOf)).size === 1
}

/**
 * Guards against a request that is missing from the log, which can shift every author by one version. Suppose that
 * write W and version V match only each other by recorded time (`prompt`), but the alignment in `possible` does not
 * pair them. W is then disputed, which has two effects:
 * - V gains W as a candidate, unless V has no candidates.
 * - Any other version with W as a candidate loses all its candidates, unless it has an exclusive match of its own.
 */
function withDisputedWrites(possible: Candidates, prompt: Candidates): (readonly Write[])[] {
  const pinned = prompt.matching.map((matches, index) => {
    const only = onlyOf(matches)
    return only !== undefined && matchesOnly(only, index, prompt) ? only : undefined
  })
  const disputed = new Set(pinned.filter((write, index) => write && !possible.remaining[index]?.includes(write)))
  return possible.remaining.map((writes, index) => {
    const own = pinned[index]
    if (own !== undefined) return disputed.has(own) && writes.length > 0 ? [own, ...writes] : writes
    return writes.some((write) => disputed.has(write)) ? [] : writes
  })
}

/**
 * Checks that the write certainly produced this version. A response that contains the version is proof only if no other
 * write matches, because a later no-op update returns the same version.
 */
function isCertain(write: Write, index: number, revision: bigint, possible: Candidates): boolean {
  const competing = (possible.matching[index] ?? []).filter((other) => other !== write)
  if (write.claim?.kind === 'made' && write.claim.revision === revision) return competing.length === 0
  return certainlyWrote(write) && !competing.some(certainlyWrote) && matchesOnly(write, index, possible)
}

function certainlyWrote(write: Write): boolean {
  const { effect, claim, request } = write
  if (!succeeded(write) || request.name === '') return false
  return effect === 'create' || (effect === 'remove' && claim?.kind === 'removed')
}

const matchesOnly = (write: Write, index: number, { matching }: Candidates) =>
  matching.every((writes, other) => other === index || !writes.includes(write))

const onlyOf = (writes: readonly Write[] = []) => (writes.length === 1 ? writes[0] : undefined)

const shift = ({ fromMs, toMs }: TimeSpan, byMs: number): TimeSpan => ({ fromMs: fromMs + byMs, toMs: toMs + byMs })

/** Returns each user's request that ended closest to the given time, closest first. */
function onePerUser(writes: readonly Write[], atMs: number): Write[] {
  const sorted = writes.toSorted((a, b) => Math.abs(a.during.toMs - atMs) - Math.abs(b.during.toMs - atMs))
  const seen = new Set<string>()
  return sorted.filter((write) => !seen.has(userOf(write)) && seen.add(userOf(write)))
}
