import type { InputOf } from '../../lib/contract'

type Term = Partial<Pick<InputOf<'changes'>, 'q' | 'significance'>>

const timesEach = 40
const common = ['created', 'pod', 'replicas', 'web', 'Ready', 'nginx', 'shop-prod', 'events', 'Normal Scheduled']
const withoutNoise: Term['significance'] = ['spec', 'metadata']

export async function searchTerms(
  anyChange: () => Promise<{ key: string } | null>,
  random: () => number,
): Promise<[kind: string, terms: Term[]][]> {
  /** Generated name suffixes, which occur in only a few keys and summaries anywhere in the history. */
  const rare: string[] = []
  while (rare.length < timesEach) {
    const name = (await anyChange())?.key.split('/').at(-1) ?? ''
    const part = name.split(/[-.]/).at(-1) ?? ''
    if (/\d/.test(part) && part.length >= 5) rare.push(random() < 0.5 ? part : name)
  }
  const pick = <T>(from: readonly T[], at: number): T => from[at % from.length] as T
  const terms = (make: (at: number) => Term) => Array.from({ length: timesEach }, (_, at) => make(at))
  return [
    ['common', terms((at) => ({ q: pick(common, at) }))],
    ['rare', terms((at) => ({ q: pick(rare, at) }))],
    ['absent', terms((at) => ({ q: `nowhere-${at}` }))],
    ['common, without noise', terms((at) => ({ q: pick(common, at), significance: withoutNoise }))],
    ['rare, without noise', terms((at) => ({ q: pick(rare, at), significance: withoutNoise }))],
    ['absent, without noise', terms((at) => ({ q: `nowhere ${at}`, significance: withoutNoise }))],
  ]
}
