import type { StoreReader } from '@/lib/store'
import { ask, askAll, download, scopeOf } from './ask'
import type { Played, Write } from './play'

/** Compares answers about random times with the model. It knows only the true writes, and when the recording stopped. */

/** A watch has a delay, and a timestamp has whole seconds. */
const slackMs = 1_100
/** The last poll before a stop is this old at most. */
const pollMs = 12_000

const iso = (ms: number) => new Date(ms).toISOString()

export interface Strictness {
  /** If false, doubt may begin with the last write before a stop, and end with the first one after it. */
  readonly knowsPolls: boolean
}

export async function violationsOf(
  reader: StoreReader,
  played: Played,
  random: () => number,
  { knowsPolls }: Strictness,
) {
  const { cluster, prefix, writes, stops } = played
  const scope = scopeOf(reader, played.nowMs)
  const keys = [...new Set(writes.map(({ key }) => key))].sort()
  const violations: string[] = []
  const counts = { exact: 0, choices: 0, marks: 0 }

  const versionOf = (key: string, isDone: (write: Write) => boolean) => {
    const last = writes.findLast((write) => write.key === key && isDone(write))
    return last === undefined || last.isDelete ? undefined : String(last.revision)
  }
  const versionAt = (key: string, ms: number) => versionOf(key, ({ atMs }) => atMs <= ms)
  const isWithin = (ms: number, { fromMs, toMs }) => fromMs <= ms && ms <= toMs
  const isObserved = ({ atMs }: Write) => !stops.some((stop) => isWithin(atMs, stop))
  const sinceLastWrite = (stop) => ({
    fromMs: writes.findLast((write) => write.atMs < stop.fromMs && isObserved(write))?.atMs ?? 0,
    toMs: writes.find((write) => write.atMs > stop.toMs && isObserved(write))?.atMs ?? played.nowMs,
  })
  const mayBeLost = (ms: number) => stops.some((stop) => stop.isCompacted && isWithin(ms, sinceLastWrite(stop)))
  const mayDoubt = (key: string, ms: number) =>
    stops.some((stop) => {
      const doubted = knowsPolls ? { ...stop, fromMs: stop.fromMs - pollMs } : sinceLastWrite(stop)
      return (
        isWithin(ms, doubted) &&
        writes.some((write) => write.key === key && isWithin(write.atMs, knowsPolls ? stop : doubted))
      )
    })
  const isLost = ({ atMs }: Write) => stops.some((stop) => stop.isCompacted && isWithin(atMs, stop))

  function someTime(): number {
    const ms = Math.round(played.fromMs + random() * (played.toMs - played.fromMs))
    return writes.some(({ atMs }) => Math.abs(atMs - ms) < slackMs) ? someTime() : ms
  }

  /** Whether the answer is a refusal. It needs a reason. */
  function isRefused(what: string, answer, ...times: number[]): boolean {
    if (answer.error !== 'NOT_COVERED') return false
    if (!times.some(mayBeLost)) violations.push(`${what} is refused, although nothing was lost`)
    return true
  }

  async function checkValue(key: string, ms: number) {
    const what = `${key} at ${iso(ms)}`
    const expected = versionAt(key, ms)
    for (const name of ['value', 'blame']) {
      const answer = await ask(scope, name, { cluster, key, at: iso(ms) })
      if (answer.choice !== undefined) {
        counts.choices++
        const offered = answer.choice.candidates.map((one) =>
          versionOf(key, ({ revision }) => revision <= BigInt(one.revision)),
        )
        if (!offered.includes(expected)) violations.push(`No candidate of ${what} is ${expected}`)
        if (!mayDoubt(key, ms)) violations.push(`${what} is doubted without a reason`)
      } else if (!isRefused(what, answer, ms)) {
        counts.exact++
        const isRight =
          name === 'value' ? answer.modRevision === expected : (answer.error === undefined) === (expected !== undefined)
        if (!isRight)
          violations.push(`The ${name} of ${what} is ${answer.modRevision ?? answer.error}, not ${expected}`)
      }
    }
  }

  function checkListed(what: string, ms: number, items) {
    for (const key of keys) {
      const found = items.filter((item) => item.key === key)
      const [item] = found
      if (found.length > 1) violations.push(`${what} repeats ${key}`)
      if (item?.uncertain ?? item?.unknown) {
        counts.marks++
        if (!mayDoubt(key, ms)) violations.push(`${what} doubts ${key} without a reason`)
      } else if (item?.modRevision !== versionAt(key, ms)) violations.push(`${what} has ${key} at ${item?.modRevision}`)
    }
  }

  async function checkKeys(ms: number) {
    const at = iso(ms)
    const listed = await askAll(scope, 'keys', { cluster, prefix, at })
    if (isRefused(`The keys at ${at}`, listed, ms)) return
    checkListed(`The list at ${at}`, ms, listed.items)
    checkListed(`The export at ${at}`, ms, await download(scope, 'export', { cluster, prefix, at, format: 'ndjson' }))
    const parent = prefix.replace(/[^/]+\/$/, '')
    const tree = await askAll(scope, 'keys', { cluster, prefix: parent, at, delimiter: '/' })
    const isMarked = tree.items.some((item) => item.prefix === prefix && item.uncertain)
    if (isMarked !== listed.items.some(({ uncertain }) => uncertain))
      violations.push(`The tree at ${at} has another mark`)
  }

  async function checkRollback(ms: number) {
    const key = keys[Math.floor(random() * keys.length)]
    const [value, rollback] = await Promise.all(
      ['value', 'rollback'].map((name) => ask(scope, name, { cluster, key, at: iso(ms) })),
    )
    if ((value.choice === undefined) !== (rollback.choice === undefined))
      violations.push(`The rollback of ${key} to ${iso(ms)} ignores a choice`)
  }

  async function checkComparison(fromMs: number, toMs: number) {
    const what = `The comparison of ${iso(fromMs)} and ${iso(toMs)}`
    const answer = await askAll(scope, 'compare', { cluster, prefix, from: iso(fromMs), to: iso(toMs) })
    if (isRefused(what, answer, fromMs, toMs)) return
    for (const key of keys) {
      const item = answer.items.find((one) => one.key === key)
      if (item?.uncertain) {
        if (!mayDoubt(key, fromMs) && !mayDoubt(key, toMs)) violations.push(`${what} doubts ${key} without a reason`)
      } else if ((item !== undefined) !== (versionAt(key, fromMs) !== versionAt(key, toMs)))
        violations.push(`${what} is wrong about ${key}`)
    }
  }

  async function checkRange(range: { fromMs: number; toMs: number }) {
    const what = `The range from ${iso(range.fromMs)} to ${iso(range.toMs)}`
    const { items } = await askAll(scope, 'changes', { cluster, prefix, from: iso(range.fromMs), to: iso(range.toMs) })
    for (const write of writes.filter((one) => !isLost(one))) {
      const item = items.find(({ revision, key }) => revision === String(write.revision) && key === write.key)
      const between = item?.writtenBetween && {
        fromMs: Date.parse(item.writtenBetween.from) - 100,
        toMs: Date.parse(item.writtenBetween.to) + 100,
      }
      if (between && !isWithin(write.atMs, between))
        violations.push(`Revision ${write.revision} is outside its interval`)
      if (item === undefined && isWithin(write.atMs, range)) violations.push(`${what} lacks revision ${write.revision}`)
      if (item !== undefined && !isWithin(write.atMs, range) && !between)
        violations.push(`${what} has revision ${write.revision}, unmarked`)
    }
  }

  /** Each count is exact if the range ends outside the stops. */
  async function checkCounts(range: { fromMs: number; toMs: number }) {
    const what = `The count from ${iso(range.fromMs)} to ${iso(range.toMs)}`
    const query = { cluster, from: iso(range.fromMs), to: iso(range.toMs) }
    const parent = prefix.replace(/[^/]+\/$/, '')
    const { series } = await ask(scope, 'activity', { ...query, by: 'op', step: '10s' })
    const counts = [series.flatMap(({ points }) => points).reduce((sum, [, count]) => sum + count, 0)]
    for (const by of ['resource', 'key', 'prefix']) {
      const { items } = await ask(scope, 'ledger', { ...query, by, prefix: parent })
      counts.push(items.reduce((sum, { changes }) => sum + changes, 0))
    }
    const mayBeMoved = (write: Write) =>
      [range.fromMs, range.toMs].some((ms) => !isObserved(write) && mayDoubt(write.key, ms))
    const certain = writes.filter((write) => isWithin(write.atMs, range) && !mayBeMoved(write) && !isLost(write)).length
    const possible = writes.filter((write) => isWithin(write.atMs, range) || mayBeMoved(write) || isLost(write)).length
    if (counts.some((count) => count < certain || count > possible))
      violations.push(`${what} is ${counts}, not ${certain} to ${possible}`)
  }

  for (let round = 0; round < 25; round++) {
    const ms = someTime()
    const other = someTime()
    for (const key of keys) await checkValue(key, ms)
    await checkKeys(ms)
    await checkRollback(ms)
    await checkComparison(ms, other)
    const range = { fromMs: Math.min(ms, other), toMs: Math.max(ms, other) }
    await checkRange(range)
    await checkCounts(range)
  }

  const recorded = (await askAll(scope, 'changes', { cluster, prefix, order: 'asc' })).items.map(
    ({ revision, key }) => `${revision} ${key}`,
  )
  if (played.exported.join() !== recorded.join())
    violations.push(`The scheduled exports have ${played.exported}, not ${recorded}`)
  for (const { revision, key } of writes.filter((write) => !isLost(write)))
    if (!played.exported.includes(`${revision} ${key}`)) violations.push(`No scheduled export has revision ${revision}`)
  return { violations, counts }
}
