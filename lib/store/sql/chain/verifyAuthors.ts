import { z } from 'zod'
import { hourMs, minuteMs } from '../../../core/time/lengths'
import { overlaps, type TimeSpan, widened } from '../../../core/time/timeSpan'
import { certaintyCodes } from '../../codes'
import type { AuditRequest, StoredRequest } from '../../interfaces/audit'
import type { ClusterRef } from '../../store'
import { authorWord, candidatesInWord, unnamedPerson } from '../audit/authorWords'
import { int, parseStored } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { type AuthorEvidence, createAuthorEvidence, isPrompt, mayConcern } from './authorEvidence'
import { type AuthoredChange, createAuthoredChanges } from './authoredChanges'
import type { ChainFinding } from './findings'
import type { EpochFacts } from './historyHead'

/**
 * Authors are revised as audit events arrive, so they are not hashed. They are compared with the requests, which are.
 * Attribution is not repeated, because its result also depends on changes that retention has removed (ADR 0003).
 */

export interface AuthorCheck {
  finding: ChainFinding | null
  checked: number
  /** Authors whose requests have expired, and those that `audit.keepAuthors` can have replaced or removed. */
  unchecked: number
}

/** The attributor looks an hour around a change that was recorded after a pause. */
const maxDistanceMs = 2 * hourMs
/** More than the attributor allows for the difference between two clocks. */
const maxSkewMs = minuteMs
/** More than the attributor allows a collector to catch up after a pause. */
const maxBacklogMs = 10_000
const clockWitnesses = 10

type Author = NonNullable<AuthoredChange['author']>
type Position = readonly [page: number, place: number]

const storedPositions = z.array(z.tuple([z.number().int(), z.number().int()]))

const positionsOf = ({ pageId, place, alternatives }: Author): Position[] => [
  [pageId, place],
  ...(alternatives === null ? [] : (parseStored(storedPositions, alternatives) ?? [[-1, -1] as const])),
]

export async function verifyAuthors(
  statements: Statements,
  cluster: ClusterRef,
  epochs: readonly EpochFacts[],
  signal: AbortSignal | undefined,
): Promise<AuthorCheck> {
  const result: AuthorCheck = { finding: null, checked: 0, unchecked: 0 }
  const hasRow = (from: string, id: number) => statements.select(int('1')).from(`${from} = ? LIMIT 1`).get(id) === 1
  const hasPages = hasRow('audit_page WHERE cluster_id', cluster.id)
  const evidence = createAuthorEvidence(statements, cluster)
  /** Authors expire by the time of their page. The oldest one that still has a name shows how far that has gone. */
  let oldestNamed: { id: number; lastMs: number } | undefined
  for (const { id: epochId, epoch } of epochs) {
    if (!hasPages && !hasRow('audit_match WHERE epoch_id', epochId)) continue
    const history = createAuthoredChanges(statements, epochId)
    const fail = ({ revision, key }: AuthoredChange, reason: string) => ({
      ...result,
      finding: { epoch, revision, toRevision: revision, key, reason },
    })
    for (const { changes: batch, watchedMs } of history.batches()) {
      const pages = evidence.pageTimes(batch.flatMap(({ author }) => author?.pageId ?? []))
      const watched = batch.filter(history.wasWatched)
      const spans = writeSpans(watched, watchedMs)
      for (const change of batch) {
        const { author } = change
        if (author === null) continue
        const page = pages.get(author.pageId)
        const verdict = checkAuthor(change, author, page, spans.get(change), evidence)
        // An author belongs to a revision, to which a resync can add the change of another key.
        const fits = (other: AuthoredChange) =>
          other.ordinal !== change.ordinal && checkAuthor(other, author, page, undefined, evidence) !== 'altered'
        const canBeOfOther = () =>
          change.isLive ? history.at(change.revision).some(fits) : history.sharesRevision(change)
        if (verdict !== 'altered') result[verdict]++
        else if (!canBeOfOther()) return fail(change, 'its author does not match the audit log')
        if (change.authorWord !== unnamedPerson && page && page.lastMs < (oldestNamed?.lastMs ?? Infinity))
          oldestNamed = page
      }
      const doubtful = watched.filter((change) => isEdit(change) && isDoubtful(change, evidence))
      for (const [at, sole] of evidence.soleRequests(doubtful).entries()) {
        const change = doubtful[at]
        if (sole === null || change === undefined || !doClocksAgree(change, watched, evidence)) continue
        if (!isOverlooked(change, sole, history.neighboursOf(change), evidence)) continue
        const lastMs = evidence.pageTimes([sole.page]).get(sole.page)?.lastMs ?? 0
        if (change.author !== null) return fail(change, 'the audit log names another author')
        if (oldestNamed !== undefined && oldestNamed.id <= sole.page && oldestNamed.lastMs <= lastMs)
          return fail(change, 'its author is missing, although the audit log names one')
        result.unchecked++
      }
      if (signal?.aborted) return result
      await new Promise(setImmediate)
    }
  }
  return result
}

/** When each change can have been written. Recording was up to date at any clearly earlier change. */
function writeSpans(changes: readonly AuthoredChange[], watchedMs: readonly number[]): Map<AuthoredChange, TimeSpan> {
  let earlier = -1
  return new Map(
    changes.map((change) => {
      while ((watchedMs[earlier + 1] ?? Infinity) <= change.atMs - maxBacklogMs) earlier++
      const fromMs = watchedMs[earlier] ?? change.atMs - maxDistanceMs
      return [change, widened({ fromMs, toMs: change.atMs }, maxSkewMs)]
    }),
  )
}

/** `span` is undefined if the change was not seen as it happened. */
function checkAuthor(
  change: AuthoredChange,
  author: Author,
  page: { readonly firstMs: number; readonly lastMs: number } | undefined,
  span: TimeSpan | undefined,
  evidence: AuthorEvidence,
): 'checked' | 'unchecked' | 'altered' {
  // The page of a first candidate is never merged, and keeps its hashed times when its requests expire.
  if (page === undefined || change.atMs < page.firstMs - maxDistanceMs || change.atMs > page.lastMs + maxDistanceMs)
    return 'altered'
  const positions = positionsOf(author)
  const certainty = certaintyCodes[author.certainty]
  if (change.authorWord === null || certainty === undefined || (positions.length > 1 && certainty !== 'oneOf'))
    return 'altered'
  const isAnonymized = change.authorWord === unnamedPerson && change.significance === 'status'
  const named = candidatesInWord(change.authorWord)
  let isComplete = !isAnonymized
  for (const [at, [pageId, place]] of positions.entries()) {
    const requests = evidence.pageOf(pageId)
    const request = requests[place]
    if (requests.length === 0 && (at === 0 || evidence.hasExpiredPages)) isComplete = false
    else if (request === undefined || !mayHaveWritten(request, change, span)) return 'altered'
    else if (certainty === 'exact' && request.claim === '' && change.op !== 'create') return 'altered'
    else if (!isAnonymized && named[at] !== authorWord([request])) return 'altered'
  }
  if (!isComplete) return 'unchecked'
  return named.length === positions.length ? 'checked' : 'altered'
}

function mayHaveWritten(request: AuditRequest, change: AuthoredChange, span: TimeSpan | undefined): boolean {
  if (!isPrompt(request, change, maxDistanceMs)) return false
  // The attributor saw the resource and the name that the key had then.
  if (!mayConcern(request, change) && !change.wasRenamed) return false
  if (span === undefined) return true
  if (!overlaps(span, { fromMs: request.atMs, toMs: request.atMs + request.tookMs })) return false
  const namesManager = request.manager !== '' && request.subresource === '' && !request.verb.startsWith('delete')
  // The manager of a redacted value is only a guess.
  const hasManager = change.manager !== null && change.op !== 'delete' && !change.isRedacted
  return !(namesManager && hasManager) || request.manager === change.manager
}

const isEdit = ({ significance }: AuthoredChange) => significance === 'spec' || significance === 'metadata'

const requestsOf = (author: Author | null, { pageOf }: AuthorEvidence) =>
  (author === null ? [] : positionsOf(author)).map(([page, place]) => pageOf(page)[place])

/** Whether a change has no author, or only candidates whose requests ran at another time. */
const isDoubtful = (change: AuthoredChange, evidence: AuthorEvidence) =>
  requestsOf(change.author, evidence).every((request) => request === undefined || !isPrompt(request, change))

/** If the changes around one were not recorded promptly, a request at the same time is a coincidence. */
function doClocksAgree(change: AuthoredChange, watched: readonly AuthoredChange[], evidence: AuthorEvidence): boolean {
  const authored = watched.filter((other) => other === change || other.author !== null)
  const at = authored.indexOf(change)
  const around = authored.slice(Math.max(0, at - clockWitnesses), at + clockWitnesses + 1)
  const isLate = (other: AuthoredChange) =>
    requestsOf(other.author, evidence).every((request) => request !== undefined && !isPrompt(request, other))
  return !around.some((other) => other !== change && isLate(other))
}

/** Whether the attributor must have given the change this request, which is the only one that explains it. */
function isOverlooked(
  change: AuthoredChange,
  sole: StoredRequest,
  neighbours: readonly AuthoredChange[] | null,
  evidence: AuthorEvidence,
): boolean {
  if (neighbours === null) return false
  const isUsed = ([page, place]: Position) =>
    neighbours.some(({ author }) => author && positionsOf(author).some((one) => one[0] === page && one[1] === place))
  // Changes that compete for a request can both stay without an author.
  const mayCompete = (other: AuthoredChange) =>
    (other.manager === null || change.manager === null || other.manager === change.manager) &&
    (Math.abs(other.atMs - change.atMs) < maxBacklogMs || isDoubtful(other, evidence))
  if (isUsed([sole.page, sole.place]) || neighbours.some(mayCompete)) return false
  if (change.author === null) return true
  const stored = requestsOf(change.author, evidence)
  if (stored.some((request) => request === undefined || request.user === sole.request.user)) return false
  // If the clocks differ, the request that only seems prompt can have changed nothing.
  const isFar = stored.every((request) => request !== undefined && !isPrompt(request, change, maxSkewMs))
  return isFar || positionsOf(change.author).every(isUsed)
}
