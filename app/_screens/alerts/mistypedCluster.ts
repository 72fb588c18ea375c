import { type LabelMatcher, listedValues } from '@/lib/contract/plain'
import { unknownClusterText } from '@/lib/format/unknownCluster'
import type { Matching } from './useMatching'

/** Says why a matcher names a cluster that does not exist. The API accepts it, because a script can run before `connect`. */
export function mistypedCluster(
  matcher: LabelMatcher,
  known: readonly string[],
  { compileMatchers }: Pick<Matching, 'compileMatchers'>,
): string | null {
  if (matcher.name !== 'cluster') return null
  const names = listedValues(matcher)
  if (names !== null) {
    const unknown = names.find((name) => !known.includes(name))
    return unknown === undefined ? null : unknownClusterText(unknown, known)
  }
  const matches = compileMatchers([matcher])
  return matcher.op === '!~' || known.some((cluster) => matches({ cluster }))
    ? null
    : 'No cluster matches this pattern.'
}
