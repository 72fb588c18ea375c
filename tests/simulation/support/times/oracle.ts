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
  /** The totals also count writes that the model does not have. */
  readonly hasOtherWrites?: boolean
  /** The spans between a write and its exact time. No question is asked about them. */
  readonly blurs?: readonly { fromMs: number; toMs: number }[]
  /** The key that the scope leaves out. */
  readonly excluded?: string
  /** Retention has removed the edits before this time. */
  readonly prunedMs?: number
}

export async function violationsOf(
  reader: StoreReader,
  played: Played,
  random: () => number,
  { knowsPolls, excluded, prunedMs = 0, hasOtherWrites, blurs = [] }: Strictness,
) {
  const { cluster, prefix, stops } = played
  const writes = played.writes.filter(({ key }) => key !== excluded)
  const scope = scopeOf(reader, played.nowMs)
  const keys = [...new Set(writes.map(({ key }) => key))].sort()
  const violations: string[] = []
  const counts = { exact: 0, choices: 0, marks: 0, complete: 0, covered: 0 }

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
  const lostIn = (stop) => ({ ...sinceLastWrite(stop), ...(knowsPolls && { fromMs: stop.fromMs - pollMs }) })
  const mayBeLost = (ms: number) => stops.some((stop) => stop.isCompacted && isWithin(ms, lostIn(stop)))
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
    // A history begins with its first stored write.
    const fromMs = writes.find(isObserved).atMs
    const ms = Math.round(fromMs + random() * (played.toMs - fromMs))
    const isNearWrite = writes.some(({ atMs }) => Math.abs(atMs - ms) < slackMs)
    return isNearWrite || blurs.some((blur) => isWithin(ms, blur)) ? someTime() : ms
  }

  const spanOf = ({ from, to }) => ({
    fromMs: from === null ? 0 : Date.parse(from) - slackMs,
    toMs: to === null ? Infinity : Date.parse(to) + slackMs,
  })
  /** Whether a caveat of one of these kinds includes the time. */
  function isCovered({ caveats }, ms: number, ...kinds: string[]): boolean {
    const isFound = caveats.some((one) => kinds.includes(one.kind) && isWithin(ms, spanOf(one)))
    if (isFound) counts.covered++
    return isFound
  }

  /** Each caveat needs a reason in the model. `isRange` is false for an answer about the state at the two times. */
  function checkCaveats(what: string, { caveats }, times: number[], { isRange = false, isOneKey = false } = {}) {
    const [fromMs, toMs] = [Math.min(...times), Math.max(...times)]
    const crosses = ({ fromMs: start, toMs: end }) => start <= toMs && end >= fromMs
    const reasons = {
      scope: excluded !== undefined && !isOneKey,
      gap: isRange && (fromMs < writes[0].atMs || stops.some((stop) => stop.isCompacted && crosses(lostIn(stop)))),
      expired: fromMs <= prunedMs + pruneSlackMs(),
      retention: fromMs <= prunedMs + pruneSlackMs(),
      unobserved: keys.some((key) => times.some((ms) => mayDoubt(key, ms))),
    }
    for (const { kind, text } of caveats) if (!reasons[kind]) violations.push(`${what} says without a reason: ${text}`)
    if (reasons.scope && !caveats.some(({ kind }) => kind === 'scope')) violations.push(`${what} hides the scope`)
    if (caveats.length === 0) counts.complete++
  }
  /** A time after the cutoff can still select the last revision before it. */
  const pruneSlackMs = () =>
    prunedMs === 0 ? 0 : (writes.find((one) => one.atMs > prunedMs && isObserved(one))?.atMs ?? played.nowMs) - prunedMs
  const mayBePruned = (ms: number) => ms <= prunedMs + pruneSlackMs()

  /** Whether the answer is a refusal. It needs a reason. */
  function isRefused(what: string, answer, ...times: number[]): boolean {
    if (answer.error !== 'NOT_COVERED') return false
    if (!times.some(mayBeLost) && !times.some(mayBePruned))
      violations.push(`${what} is refused, although nothing was lost`)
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
        // The blame of a value reaches back to its first version.
        if (name === 'value') checkCaveats(what, answer, [ms], { isOneKey: true })
        const isRight =
          name === 'value' ? answer.modRevision === expected : (answer.error === undefined) === (expected !== undefined)
        if (!isRight && !isCovered(answer, ms, 'expired', 'retention'))
          violations.push(`The ${name} of ${what} is ${answer.modRevision ?? answer.error}, not ${expected}`)
      }
    }
  }

  function checkListed(what: string, ms: number, items, answer) {
    checkCaveats(what, answer, [ms])
    for (const key of keys) {
      const found = items.filter((item) => item.key === key)
      const [item] = found
      if (found.length > 1) violations.push(`${what} repeats ${key}`)
      if (item?.uncertain ?? item?.unknown) {
        counts.marks++
        if (!mayDoubt(key, ms) && !mayBePruned(ms)) violations.push(`${what} doubts ${key} without a reason`)
      } else if (
        item?.modRevision !== versionAt(key, ms) &&
        !(mayBePruned(ms) && answer.caveats.some(({ kind }) => kind === 'expired'))
      )
        violations.push(`${what} has ${key} at ${item?.modRevision}`)
    }
  }

  async function checkKeys(ms: number) {
    const at = iso(ms)
    const listed = await askAll(scope, 'keys', { cluster, prefix, at })
    if (isRefused(`The keys at ${at}`, listed, ms)) return
    checkListed(`The list at ${at}`, ms, listed.items, listed)
    const exported = await download(scope, 'export', { cluster, prefix, at, format: 'ndjson' })
    checkListed(`The export at ${at}`, ms, exported, exported)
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
    // After retention, both can refuse for different reasons.
    if (mayBePruned(ms) && value.error === 'NOT_COVERED' && rollback.error === 'NOT_COVERED') return
    if ((value.choice === undefined) !== (rollback.choice === undefined))
      violations.push(`The rollback of ${key} to ${iso(ms)} ignores a choice`)
  }

  async function checkComparison(fromMs: number, toMs: number) {
    const what = `The comparison of ${iso(fromMs)} and ${iso(toMs)}`
    const answer = await askAll(scope, 'compare', { cluster, prefix, from: iso(fromMs), to: iso(toMs) })
    if (isRefused(what, answer, fromMs, toMs)) return
    checkCaveats(what, answer, [fromMs, toMs])
    if (answer.caveats.some(({ kind }) => kind === 'expired')) return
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
    const answer = await askAll(scope, 'changes', { cluster, prefix, from: iso(range.fromMs), to: iso(range.toMs) })
    checkCaveats(what, answer, [range.fromMs, range.toMs], { isRange: true })
    for (const write of writes) {
      const item = answer.items.find(({ revision, key }) => revision === String(write.revision) && key === write.key)
      if (item === undefined && isCovered(answer, write.atMs, 'gap', 'expired')) continue
      if (item !== undefined && isLost(write) && isCovered(answer, write.atMs, 'gap')) continue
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
    const chart = await ask(scope, 'activity', { ...query, by: 'op', step: '10s' })
    checkCount(
      what,
      chart,
      chart.series.flatMap(({ points }) => points).reduce((sum, [, count]) => sum + count, 0),
    )
    for (const by of ['resource', 'key', 'prefix']) {
      const answer = await ask(scope, 'ledger', { ...query, by, ...(by === 'prefix' && { prefix: parent }) })
      checkCount(
        `${what} by ${by}`,
        answer,
        answer.items.reduce((sum, { changes }) => sum + changes, 0),
      )
      checkCaveats(`${what} by ${by}`, answer, [answer.counted.from, answer.counted.to].map(Date.parse), {
        isRange: true,
      })
    }
  }

  function checkCount(what: string, answer, count: number) {
    const range = { fromMs: Date.parse(answer.counted.from), toMs: Date.parse(answer.counted.to) }
    const isExact = count === writes.filter(({ atMs }) => isWithin(atMs, range)).length
    const kinds = answer.caveats.map(({ kind }) => kind)
    if (!isExact && !kinds.some((kind) => kind !== 'scope')) violations.push(`${what} is ${count}, without a caveat`)
    // Totals cannot tell the writes of an interval from those in the same ten seconds.
    if (kinds.includes('expired') || (prunedMs > 0 && kinds.includes('unobserved'))) return
    const mayBeMoved = (write: Write) =>
      [range.fromMs, range.toMs].some((ms) => !isObserved(write) && mayDoubt(write.key, ms))
    const certain = writes.filter((write) => isWithin(write.atMs, range) && !mayBeMoved(write) && !isLost(write)).length
    const possible = writes.filter((write) => isWithin(write.atMs, range) || mayBeMoved(write) || isLost(write)).length
    if (count < certain || count > possible) violations.push(`${what} is ${count}, not ${certain} to ${possible}`)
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
    if (!hasOtherWrites) await checkCounts(range)
  }

  if (excluded !== undefined) {
    const { error } = await ask(scope, 'value', { cluster, key: excluded })
    if (error !== 'NOT_COVERED') violations.push(`A key outside the scope is answered with ${error}`)
  }
  const recorded = (await askAll(scope, 'changes', { cluster, prefix, order: 'asc' })).items.map(
    ({ revision, key }) => `${revision} ${key}`,
  )
  if (prunedMs === 0 && played.exported.join() !== recorded.join())
    violations.push(`The scheduled exports have ${played.exported}, not ${recorded}`)
  for (const { revision, key } of writes.filter((write) => !isLost(write)))
    if (!played.exported.includes(`${revision} ${key}`)) violations.push(`No scheduled export has revision ${revision}`)
  return { violations, counts }
}
