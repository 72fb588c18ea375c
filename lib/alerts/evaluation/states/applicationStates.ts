import type { HolderChange } from '@/lib/contract'
import type { Place } from '@/lib/query/applications/applicationKeys'
import { checksAt, hasChecks } from '@/lib/query/applications/checks'
import { contentsOf } from '@/lib/query/applications/contents'
import { discover, type Found } from '@/lib/query/applications/discover'
import { readLeadership, type Span } from '@/lib/query/applications/leadership'
import { readLeaseChanges } from '@/lib/query/applications/leaseLeaders'
import { profilesOf } from '@/lib/query/applications/profilesOf'
import { spansWithin } from '@/lib/query/applications/spans'
import { prefixRange } from '@/lib/query/common/keyBytes'
import type { ClusterRef, RecordReader } from '@/lib/store'
import type { Labels } from '../measured'
import type { MomentReader, RecordedState, StateRange } from './state'

/** The checks that are unmet from `atMs` until the next entry. */
interface Step {
  readonly atMs: number
  readonly unmet: readonly string[]
  readonly hasNoPrimary: boolean
}

interface Subject {
  readonly labels: Labels
  readonly changes: readonly HolderChange[]
  /** Oldest first. */
  readonly steps: readonly Step[]
  /** The application's state is unknown after this time. */
  readonly untilMs: number
}

/** All live rules share one read, so it must cover the usual windows. */
const sharedWindowMs = 900_000
const sharedForMs = 3_000
/** A collector reports its position every few seconds, so the last state is assumed to last this much longer. */
const knownAheadMs = 15_000
const stepsLimit = { live: 12, backtest: 200 } as const

const shared = new WeakMap<
  RecordReader,
  Map<string, { readonly atMs: number; readonly subjects: readonly Subject[] }>
>()

async function subjectsOf(reader: RecordReader, cluster: ClusterRef, range: StateRange): Promise<readonly Subject[]> {
  const windowMs = Math.max(range.windowMs, sharedWindowMs)
  if (!range.isNow) return readSubjects(reader, cluster, { ...range, windowMs })
  const ofReader = shared.get(reader) ?? new Map<string, { atMs: number; subjects: readonly Subject[] }>()
  shared.set(reader, ofReader)
  const id = `${cluster.id} ${windowMs}`
  const known = ofReader.get(id)
  if (known !== undefined && Math.abs(range.toMs - known.atMs) < sharedForMs) return known.subjects
  const subjects = await readSubjects(reader, cluster, { ...range, windowMs })
  ofReader.set(id, { atMs: range.toMs, subjects })
  return subjects
}

async function readSubjects(reader: RecordReader, { name }: ClusterRef, range: StateRange): Promise<Subject[]> {
  const cluster = await reader.cluster(name)
  if (cluster === null) return []
  const { kubernetes, applications } = await contentsOf(reader, cluster, range.toMs)
  const within = { fromMs: Math.max(0, range.fromMs - range.windowMs), toMs: range.toMs }
  const subjects: Subject[] = []
  for (const [root, { name, changes }] of kubernetes ? (await readLeaseChanges(reader, cluster, within)).leases : []) {
    subjects.push({ labels: { application: name, root }, changes, steps: [], untilMs: range.toMs })
  }
  for (const { place, span } of applications ? await spansWithin(reader, cluster, within, range.toMs) : []) {
    const stretch = { epoch: place.epoch, fromRevision: span.from.revision + 1n, toRevision: span.toRevision }
    const { found } = await discover(
      reader,
      cluster,
      profilesOf(cluster),
      stretch,
      ({ role }, profile) =>
        role === 'leader' || role === 'candidate' || profile.assess !== undefined || profile.checks !== undefined,
    )
    for (const [root, one] of found) {
      const held =
        one.claims?.rule.role === 'lock' ? null : one.claims && (await readLeadership(place, one, one.claims, span))
      const changes = held?.leadership.changes ?? []
      const steps = hasChecks(one) && root === one.root ? await stepsOf(place, one, span, range) : []
      const earlier = subjects.findIndex(({ labels }) => labels.root === root)
      const [before] = earlier < 0 ? [] : subjects.splice(earlier, 1)
      subjects.push({
        labels: { application: one.name, root },
        changes: [...changes, ...(before?.changes ?? [])],
        steps: [...(before?.steps ?? []), ...steps],
        untilMs: span.toMs + knownAheadMs,
      })
    }
  }
  return subjects
}

/** Walks back through the changes of an application until it finds a converged state before the range. */
async function stepsOf(place: Place, found: Found, span: Span, { fromMs, isNow }: StateRange): Promise<Step[]> {
  const { reader, cluster, epoch } = place
  const filter = { epoch, keyRange: prefixRange(found.root), toRevision: span.toRevision }
  const page = { order: 'desc', limit: stepsLimit[isNow ? 'live' : 'backtest'], after: null } as const
  const steps: Step[] = []
  const step = async (revision: bigint, atMs: number) => {
    const unmet = (await checksAt(place, found, revision)).filter(
      ({ state, isVolatile }) => state === 'unmet' && !isVolatile,
    )
    const hasNoPrimary = unmet.some(({ title }) => title === 'Primary')
    return {
      atMs,
      hasNoPrimary,
      unmet: unmet.map(({ title, desired, actual }) => `${title}: ${actual} (desired: ${desired})`),
    }
  }
  // A converged application, the usual case, needs no search through its heartbeat writes.
  const newest = isNow ? await step(span.toRevision, span.from.atMs) : null
  if (newest?.unmet.length === 0) return [newest]
  for (const { revision, atMs } of await reader.changes(
    cluster,
    { ...filter, significances: ['spec', 'metadata', 'status'] },
    page,
  )) {
    steps.unshift(await step(revision, atMs))
    if (atMs <= fromMs && steps[0]?.unmet.length === 0) break
  }
  return steps
}

function counted(counts: (change: HolderChange) => boolean): RecordedState {
  return {
    kind: 'record',
    metrics: () => ({}),
    async read(reader, cluster, range) {
      const subjects = await subjectsOf(reader, cluster, range)
      return ({ nowMs }) =>
        subjects.map(({ labels, changes }) => {
          const isWithin = (atMs: number) => atMs > nowMs - range.windowMs && atMs <= nowMs
          // A backfill would otherwise count years of changes as happening now.
          const found = changes.filter(
            (change) =>
              !change.estimated &&
              change.classification !== 'first' &&
              isWithin(Date.parse(change.at)) &&
              counts(change),
          )
          const [newest] = found
          return {
            labels,
            value: found.length,
            ...(newest && { details: { from: newest.from ?? 'unknown', to: newest.to } }),
          }
        })
    },
  }
}

export const applicationLeaderChanges = counted(() => true)
export const unplannedApplicationLeaderChanges = counted(({ classification }) => classification !== 'switchover')
export const applicationFailovers = counted(({ classification }) => classification === 'failover')

/** Measures for how many seconds each application has continuously met `condition`. */
function lasting(holds: (step: Step) => boolean): RecordedState['read'] {
  return async (reader, cluster, range): Promise<MomentReader> => {
    const subjects = await subjectsOf(reader, cluster, range)
    return ({ nowMs }) =>
      subjects.flatMap(({ labels, steps, untilMs }) => {
        const past = nowMs > untilMs ? [] : steps.filter(({ atMs }) => atMs <= nowMs)
        const first = past[past.findLastIndex((step) => !holds(step)) + 1]
        const message = past.at(-1)?.unmet.join('; ') ?? ''
        return first === undefined ? [] : [{ labels, value: (nowMs - first.atMs) / 1000, details: { message } }]
      })
  }
}

const state = (read: RecordedState['read']): RecordedState => ({ kind: 'record', metrics: () => ({}), read })
export const applicationUnconvergedSeconds = state(lasting(({ unmet }) => unmet.length > 0))
export const applicationNoPrimarySeconds = state(lasting(({ hasNoPrimary }) => hasNoPrimary))
