import type { Check } from '@/lib/applications/profile'
import type { AlertStateName, ApplicationCheck } from '@/lib/contract'
import { AppError } from '@/lib/core/errors'
import { prefixRange } from '@/lib/core/text/keyBytes'
import { isHarmless } from '@/lib/kubernetes/describe/withheldValues'
import { mayQuote } from '@/lib/kubernetes/redact/credentials'
import { forMessage } from '@/lib/kubernetes/redact/forMessage'
import type { EpochSource } from '@/lib/query/applications/applicationKeys'
import { checksAt } from '@/lib/query/applications/checks'
import type { DiscoveredApplication } from '@/lib/query/applications/discover'
import type { HistorySpan } from '@/lib/query/applications/leadership'
import type { ChangeFilter } from '@/lib/store'
import { failuresBefore } from './failureStart'
import type { StateRange } from './state'

/** The result of an application's health checks. It applies from `atMs` until the next result. */
export interface CheckResult {
  readonly atMs: number
  readonly unmet: readonly { readonly text: string; readonly safeText: string }[]
  readonly hasNoPrimary: boolean
}

const maxCheckResults = { live: 12, backtest: 200 } as const

const isLasting = ({ isVolatile }: Check) => !isVolatile
const isAboutPrimary = ({ title }: Check) => title === 'Primary'

/** Selects the checks that a state measures. */
export const checksOfState: Partial<Record<AlertStateName, (check: Check) => boolean>> = {
  'application-unconverged-seconds': isLasting,
  'application-no-primary-seconds': isAboutPrimary,
}

const hasHarmlessSides = ({ title, desired, actual }: ApplicationCheck) =>
  [desired, actual].every((side) => isHarmless(side) && mayQuote(title, side))

/** Runs an application's checks at each change, newest first, until all pass at a change that precedes the range. */
export async function checkResultsOf(
  place: EpochSource,
  found: DiscoveredApplication,
  span: HistorySpan,
  { fromMs, toMs, isNow }: StateRange,
): Promise<CheckResult[]> {
  const { reader, cluster, epoch } = place
  const filter = { epoch, keyRange: prefixRange(found.root), toRevision: span.toRevision }
  const page = { order: 'desc', limit: maxCheckResults[isNow ? 'live' : 'backtest'], after: null } as const
  const checkAt = async (revision: bigint, atMs: number) => {
    const unmet = (await checksAt(place, found, revision)).filter(isLasting).filter(({ state }) => state === 'unmet')
    const hasNoPrimary = unmet.some(isAboutPrimary)
    return {
      atMs,
      hasNoPrimary,
      unmet: unmet.map((check) => {
        const text = `${check.title}: ${check.actual} (desired: ${check.desired})`
        // A built-in profile words its results. The checks of a user's profile return stored values.
        const isSafe = found.profile.assess !== undefined || hasHarmlessSides(check)
        return { text, safeText: forMessage('words', isSafe ? text : `${check.title} differs from its desired value`) }
      }),
    }
  }
  // Usually all checks pass now. Return early then, to avoid searching through the application's heartbeat writes.
  const newest = isNow ? await checkAt(span.toRevision, span.from.atMs) : null
  if (newest?.unmet.length === 0) return [newest]

  async function failureAt(toRevision: bigint): Promise<CheckResult | null> {
    try {
      const [change] = await reader.changes(cluster, { ...filter, toRevision }, { ...page, limit: 1 })
      const result = change && (await checkAt(change.revision, change.atMs))
      return result?.unmet.length ? result : null
    } catch (error) {
      if (error instanceof AppError && error.code === 'NOT_COVERED') return null
      throw error
    }
  }

  async function resultsOf(selection: ChangeFilter): Promise<CheckResult[]> {
    const results: CheckResult[] = []
    const changes = await reader.changes(cluster, { ...filter, ...selection }, page)
    for (const { revision, atMs } of changes) {
      results.unshift(await checkAt(revision, atMs))
      if (atMs <= fromMs && results[0]?.unmet.length === 0) break
    }
    const oldest = changes[page.limit - 1]
    const isStartMissing = isNow && oldest !== undefined && results.every(({ unmet }) => unmet.length > 0)
    return isStartMissing ? [...(await failuresBefore(place, oldest, toMs, failureAt)), ...results] : results
  }

  const results = await resultsOf({ significances: ['spec', 'metadata', 'status'] })
  const isCausedByHeartbeat = isNow && !results.at(-1)?.unmet.length
  return isCausedByHeartbeat ? resultsOf({}) : results
}
