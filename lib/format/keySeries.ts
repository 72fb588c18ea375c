import type { Change } from '../contract'
import { groupBy } from '../core/groupBy'
import { sustained } from './sustained'

/** Finds the plain keys that come or go in numbers, such as the results of jobs (ADR 0300). */

type Listed = Change & { readonly cluster?: string }

/** People choose names, so keys without a generated part need more evidence. */
const minKeys = { generated: 20, named: 100 }
const maxPauseMs = 300_000
/** Writes are steady if they fall into this many slots. A script that loads keys is done sooner. */
const steady = { slots: 5, slotMs: 30_000 }
export const minSteadyMs = (steady.slots - 1) * steady.slotMs
/** A revision with this many times the usual number of keys is a transaction of its own, such as `del --prefix`. */
const unusualSize = 10

/** A length or an alphabet is rare if less than this share of a run has it, and too few keys for a series of their own. */
const rareShare = 0.1

/** The placeholder of text that a person can have chosen too, such as `oauth2` or `MAINTENANCE_MODE`. */
const token = '\u0002'
/** Each kind of generated text has its own placeholder, so that an address does not look like a UUID. */
const generatedParts: readonly (readonly [RegExp, string])[] = [
  [/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi, '\u0001'],
  // A random token in mixed case, which can contain separators.
  [/(?<![\w-])(?=(?:[a-z\d_-]*[A-Z]){4})[\w-]{16,}/g, token],
  [/(?<![a-z\d])\d{1,4}(?![a-z\d])/gi, '\u0003'],
  // A long number, a hash, or a suffix without vowels, as Kubernetes generates.
  [/(?<![a-z\d])(?:(?=[a-z]*\d)[a-z\d]{4,}|[a-f]{6,}|[b-df-hj-np-tv-xz]{5,})(?![a-z\d])/gi, token],
]
/** A generator either uses each of these often, or never. The last is capitals without small letters. */
const alphabets = [/\d/, /[a-z]/, /[A-Z]/, /[g-z]/i, /[aeiou]/i, /[_-]/, /^(?=.*[A-Z])[^a-z]*$/]

interface Shape {
  readonly id: string
  readonly isGenerated: boolean
  /** The length of the key's tokens together, and the alphabets that they use. */
  readonly length: number
  readonly alphabets: readonly RegExp[]
}

/** An open list is folded again after every commit. */
const shapes = new WeakMap<Change, Shape>()

/** A key without its generated parts. A key that has none is known only by its parent. */
function shapeOf(change: Listed): Shape {
  const known = shapes.get(change)
  if (known !== undefined) return known
  const { key = '', cluster, epoch } = change
  let pattern = key
  let tokens = ''
  for (const [part, placeholder] of generatedParts) {
    if (placeholder === token) tokens += pattern.match(part)?.join('') ?? ''
    pattern = pattern.replace(part, placeholder)
  }
  const isGenerated = pattern !== key
  const shared = isGenerated ? pattern : key.slice(0, key.lastIndexOf('/') + 1)
  const shape = {
    id: `${cluster} ${epoch} ${isGenerated} ${shared}`,
    isGenerated,
    length: tokens.length,
    alphabets: alphabets.filter((one) => one.test(tokens)),
  }
  shapes.set(change, shape)
  return shape
}

const isSteady = (writes: readonly Change[]) =>
  new Set(writes.map(({ at }) => Math.floor(Date.parse(at) / steady.slotMs))).size >= steady.slots

function withoutUnusualRevisions<T extends Change>(writes: readonly T[]): T[] {
  const revisions = [...groupBy(writes, ({ revision }) => revision).values()]
  const usual = revisions.map(({ length }) => length).sort((a, b) => a - b)[Math.floor((revisions.length - 1) / 2)] ?? 1
  return revisions.filter(({ length }) => length < unusualSize * usual).flat()
}

/** Leaves out the names that only look generated, because the run's generator does not produce their like. */
function withoutRareTokens<T extends Listed>(run: readonly T[]): T[] {
  const all = run.map(shapeOf)
  const byLength = groupBy(all, ({ length }) => length)
  const isCommon = (count: number) => count >= Math.min(minKeys.generated, rareShare * run.length)
  const common = alphabets.filter((one) => isCommon(all.filter((shape) => shape.alphabets.includes(one)).length))
  // A counter gains a digit, and a random number can lack one.
  const countNear = (length: number) =>
    [-1, 0, 1].reduce((sum, step) => sum + (byLength.get(length + step)?.length ?? 0), 0)
  return run.filter((change) => {
    const shape = shapeOf(change)
    return isCommon(countNear(shape.length)) && shape.alphabets.every((one) => common.includes(one))
  })
}

/** Creations and deletions are judged apart, so that one deletion among many creations keeps its row. */
function runsIn<T extends Listed>(changes: readonly T[], select: (writes: T[]) => T[]): T[][] {
  const plain = changes.filter(({ name, op, key }) => name === null && op !== 'update' && typeof key === 'string')
  return [...groupBy(plain, (change) => shapeOf(change).id).values()].flatMap((similar) => {
    const needed = similar[0] && shapeOf(similar[0]).isGenerated ? minKeys.generated : minKeys.named
    if (similar.length < needed) return []
    const runs = [...groupBy(similar, ({ op }) => op).values()]
      .flatMap((own) => sustained(own, maxPauseMs))
      .map(withoutRareTokens)
      .map(select)
    const folded = new Set(runs.filter((run) => new Set(run.map(({ key }) => key)).size >= needed).flat())
    return sustained(
      similar.filter((change) => folded.has(change)),
      maxPauseMs,
    )
  })
}

/** Returns the steady series, which are a program's output. `changes` and each series are sorted newest first. */
export const seriesIn = <T extends Listed>(changes: readonly T[]): T[][] =>
  runsIn(changes, (writes) => {
    const usual = withoutUnusualRevisions(writes)
    return isSteady(usual) ? usual : []
  })

/** Returns the similar keys that came or went together, however briefly. A person can have loaded them. */
export const burstsIn = <T extends Listed>(changes: readonly T[]): T[][] => runsIn(changes, (writes) => writes)

/** The prefix of a series, such as `/jobs/results/` or `job:`. It is empty if its keys share at most a slash. */
export function prefixOfSeries(changes: readonly Change[]): string {
  const keys = changes.map(({ key = '' }) => key)
  const sharedPart = (end: RegExp) => {
    let prefix = keys[0]?.replace(end, '') ?? ''
    for (const key of keys) while (!key.startsWith(prefix)) prefix = prefix.slice(0, -1).replace(end, '')
    return prefix
  }
  return [/[^/]*$/, /[\p{L}\p{N}]*$/u].map(sharedPart).find(({ length }) => length > 1) ?? ''
}
