import type { Caveat } from '../../contract'
import { AppError } from '../../core/errors'
import { timeOrNull } from '../../core/time/instant'
import type { Scope } from './scope'

/** Collects the caveats of one answer. The alert engine calls the same queries without a collection, and pays nothing. */

/** Adds `caveats` to a query's answer, with those of the queries that it calls. */
export function withCaveats<S extends Scope, I extends unknown[], A extends object>(
  query: (scope: S, ...input: I) => Promise<A>,
): (scope: S, ...input: I) => Promise<A & { caveats: Caveat[] }> {
  return async (scope, ...input) => {
    const caveats: Caveat[] = []
    try {
      return { ...(await query({ ...scope, caveats }, ...input)), caveats: listOfCaveats(caveats) }
    } catch (error) {
      // "This key does not exist" is an answer too.
      if (!(error instanceof AppError) || error.code !== 'NOT_FOUND' || caveats.length === 0) throw error
      const { code, message, subject } = error
      throw new AppError(code, message, {
        ...(subject !== undefined && { subject }),
        detail: { caveats: listOfCaveats(caveats) },
      })
    }
  }
}

/** What makes a whole answer doubtful comes first, because a header or a narrow screen shows only the first few. */
const ranks: Readonly<Record<Caveat['kind'], number>> = {
  outdated: 0,
  scope: 1,
  gap: 2,
  unobserved: 3,
  retention: 4,
  expired: 5,
  unfinished: 6,
  limit: 7,
}

/** Removes repetitions. The order does not depend on which of an answer's concurrent reads finished first. */
export function listOfCaveats(collected: readonly Caveat[]): Caveat[] {
  const keyOf = ({ cluster, kind, from, to, text }: Caveat) => [cluster, ranks[kind], from, to, text].join('\0')
  const sorted = collected.toSorted((a, b) => Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b)))
  return [...new Map(sorted.map((one) => [`${one.cluster} ${one.text}`, one])).values()]
}

/** `text` can contain the two times, in `formatUtc`, and no others. */
export function caveat(kind: Caveat['kind'], text: string, fromMs: number | null = null, toMs: number | null = null) {
  return { kind, from: timeOrNull(fromMs), to: timeOrNull(toMs), text }
}

export function addCaveat(scope: Pick<Scope, 'caveats'>, ...described: Parameters<typeof caveat>): void {
  scope.caveats?.push(caveat(...described))
}

/** For an answer about several clusters. The caveats of `read` name the cluster. */
export async function ofCluster<T>(scope: Scope, cluster: string, read: (scope: Scope) => Promise<T>): Promise<T> {
  const own: Caveat[] = []
  const result = await read({ ...scope, caveats: scope.caveats && own })
  scope.caveats?.push(...own.map((one) => ({ ...one, cluster })))
  return result
}
