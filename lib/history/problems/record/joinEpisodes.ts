import { type Episode, type StoredStep, spanOfEpisodes } from '../../../store/interfaces/problems'

/** Decides whether two sightings of one object's symptom are one episode, and what is then known about it. */

/** Equal for the episodes of one symptom. A client can be denied several kinds of request, but has one. */
export const subjectOf = ({ epoch, type, kind, namespace, name, series }: Episode): string =>
  JSON.stringify([epoch, type, series ?? [kind, namespace, name]])

export const blamedStep = ({ blame }: Episode): StoredStep | undefined => blame.causes[0] ?? blame.suspects[0]

const blames = ({ blame }: Episode, { key, revision }: StoredStep) =>
  [...blame.causes, ...blame.suspects].some((step) => step.key === key && step.revision === revision)

/** A change that was made after an episode began cannot be its cause. */
const followsStart = (step: StoredStep | undefined, { revision }: Episode) =>
  step !== undefined && BigInt(step.revision) > BigInt(revision)

/** A controller reports these when it gives up on an earlier symptom. */
const outcomes = ['JobFailed', 'CronJobFailing', 'ProgressDeadlineExceeded']

/** Whether `later` is another failure, although the object did not recover in between. */
export function startsAnew(earlier: Episode, later: Episode): boolean {
  const blamed = blamedStep(earlier)
  if (later.fromMs <= earlier.fromMs || earlier.blame.group === later.blame.group) return false
  if (blamed !== undefined && blames(later, blamed)) return false
  if (outcomes.includes(later.reason)) return false
  // A restart of failing Pods gives them a new suspect, but the same symptom.
  return followsStart(later.blame.causes[0], earlier) || (blamed !== undefined && earlier.reason !== later.reason)
}

export function joined(a: Episode, b: Episode): Episode {
  const [older, newer] = a.point.atMs <= b.point.atMs ? [a, b] : [b, a]
  const first = b.fromMs < a.fromMs ? b : a
  const last = spanOfEpisodes([b]).toMs > spanOfEpisodes([a]).toMs ? b : a
  const { isStartUnseen: _start, isEndUnseen: _end, isReplaced: _replaced, fix: _fix, ...present } = newer
  const { fromMs, revision, isStartUnseen } = first
  const { toMs, isEndUnseen, isReplaced, fix } = last
  return {
    ...present,
    fromMs,
    revision,
    toMs,
    ...(isStartUnseen && { isStartUnseen }),
    ...(isEndUnseen && { isEndUnseen }),
    ...(isReplaced && { isReplaced }),
    ...(fix && { fix }),
    ...(older.isOutage && { isOutage: true }),
    blame: (isBetterInformed(newer, older, first) ? newer : older).blame,
  }
}

/** Events and authors arrive late, so the newer explanation counts. But retention and repairs also remove evidence. */
function isBetterInformed(newer: Episode, older: Episode, first: Episode): boolean {
  const [was, is] = [blamedStep(older), blamedStep(newer)]
  if (followsStart(is, first) && newer.blame.group !== older.blame.group) return false
  if (was === undefined) return true
  // A cause becomes a suspect if the problem outlasts its rollback.
  return is !== undefined && (newer.blame.causes.length > 0 || older.blame.causes.length === 0 || blames(newer, was))
}
