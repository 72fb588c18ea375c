import { replayClaims } from '../../applications/holders'
import type { AnswerOf, Application, InputOf } from '../../contract'
import { prefixRange } from '../../core/text/keyBytes'
import { parseRange } from '../../core/time/instant'
import type { TimeSpan } from '../../core/time/timeSpan'
import { expirySlackMs } from '../../explain/rules/stoppedComponent'
import type { EpochSource } from '../../history/applications/applicationKeys'
import { checksAt, hasChecks } from '../../history/applications/checks'
import { type DiscoveredApplication, discover } from '../../history/applications/discover'
import {
  acrossGap,
  describeTakeover,
  type HistorySpan,
  readLeadership,
  termsOf,
} from '../../history/applications/leadership'
import { readLeaseChanges } from '../../history/applications/leaseLeaders'
import { profilesOf } from '../../history/applications/profilesOf'
import { readGroup } from '../../history/applications/readGroup'
import { spansWithin } from '../../history/applications/spans'
import { electedLeases } from '../../history/changes/leasesIn'
import { clusterOf, type Scope } from '../../history/common/scope'
import { shortHolder } from '../../kubernetes/describe/leaseHolders'
import type { ClusterRow } from '../../store/store'
import { readsRange } from '../caveats/reads'
import { forChart } from './forChart'

const applicationsLimit = 100
const namesLimit = 100

/** Leaders, locks, instances and desired state of the applications in a cluster, Kubernetes Leases included. */
export async function applications(scope: Scope, input: InputOf<'applications'>): Promise<AnswerOf<'applications'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const range = parseRange(input, scope.nowMs)
  await readsRange(scope, cluster, { keyRange: prefixRange(input.prefix ?? ''), ...range }, { input: 'keys' })
  const isRequested = (prefix: string) => prefix.startsWith(input.prefix ?? '')
  const items = new Map<string, Application>()
  let truncated = false
  const spans = await spansWithin(scope.reader, cluster, range, scope.nowMs)
  for (const { source, span } of spans) {
    const revisionRange = { epoch: source.epoch, fromRevision: span.from.revision + 1n, toRevision: span.toRevision }
    const all = await discover(scope.reader, cluster, profilesOf(cluster), revisionRange, () => true)
    const found = [...all.found].filter(([prefix]) => isRequested(prefix)).sort(([, a], [, b]) => rank(a) - rank(b))
    truncated ||= all.truncated || found.length > applicationsLimit
    for (const [prefix, item] of items) if (!all.found.has(prefix)) items.set(prefix, markRemoved(item))
    for (const [prefix, one] of found.slice(0, applicationsLimit)) {
      scope.signal?.throwIfAborted()
      items.set(prefix, mergeAcrossGap(items.get(prefix), await itemOf(source, prefix, one, span), source.epoch, span))
    }
  }
  const [first, last] = [spans[0], spans.at(-1)]
  const leases =
    first && last && input.leases !== 'false'
      ? await leaseItems(scope, cluster, { fromMs: first.span.from.atMs, toMs: range.toMs }, last)
      : []
  const listed = [...items.values(), ...leases.filter(({ prefix }) => isRequested(prefix))]
  return {
    items: input.detail === 'chart' ? listed.map((item) => forChart(item, range)) : listed,
    truncated,
  }
}

/** Locks sort last, so that `applicationsLimit` drops them first. A cluster can have any number of locks. */
const rank = ({ claims }: DiscoveredApplication) => (claims === null ? 1 : claims.rule.role === 'lock' ? 2 : 0)

async function itemOf(
  source: EpochSource,
  prefix: string,
  found: DiscoveredApplication,
  span: HistorySpan,
): Promise<Application> {
  const { name, title, claims } = found
  const [history, groups, checks] = await Promise.all([
    claims && readLeadership(source, found, claims, span),
    Promise.all(found.instances.map((group) => readGroup(source, group, span.from, span.toRevision))),
    hasChecks(found.profile) && prefix === found.root ? checksAt(source, found, span.toRevision) : [],
  ])
  const [latest] = groups.toSorted((a, b) => Number(b.start.revision - a.start.revision))
  const events = groups.flatMap((group) => group.events).sort((a, b) => Number(a.revision - b.revision))
  const start = latest && { ...latest.start, claims: groups.flatMap((group) => group.start.claims) }
  const standings = start ? replayClaims(start, events, false).standings : []
  const live = new Map(start?.claims.map((claim) => [claim.key, claim.name]))
  for (const { key, claim } of events) claim === null ? live.delete(key) : live.set(key, claim.name)
  const counts = new Map(
    standings.map(({ atMs, queue, waiters }) => [
      Math.max(atMs, start?.atMs ?? atMs),
      queue.length === 0 ? 0 : waiters + 1,
    ]),
  )
  return {
    prefix,
    name,
    title,
    leadership: history?.leadership ?? null,
    instances: start
      ? {
          names: [...live.values()].sort().slice(0, namesLimit),
          counts: [...counts].filter(([, count], at, all) => count !== all[at - 1]?.[1]),
        }
      : null,
    checks: checks.map(({ title, desired, actual, state }) => ({ title, desired, actual, state })),
    truncated: history?.truncated === true || groups.some(({ truncated }) => truncated),
  }
}

/** Clears the current state of an application that disappeared during a gap, and keeps its history. */
const markRemoved = ({ leadership, instances, ...item }: Application): Application => ({
  ...item,
  leadership: leadership && { ...leadership, holder: null, waiters: [] },
  instances: instances && { ...instances, names: [] },
  checks: [],
})

/** Merges an application's history from before and after a recording gap or the start of a new epoch. */
function mergeAcrossGap(
  before: Application | undefined,
  now: Application,
  epoch: number,
  span: HistorySpan,
): Application {
  if (before === undefined) return now
  const { leadership, instances } = now
  const from = before.leadership?.holder ?? null
  const oldest = leadership?.changes.at(-1)
  const to = (oldest === undefined ? leadership?.holder : oldest.from) ?? null
  const isReplaced = from !== null && to !== null && from !== to && oldest?.detail !== acrossGap.detail
  const unseen = isReplaced
    ? [describeTakeover(epoch, { ...span.from, isEstimated: true, from, to, released: null }, acrossGap)]
    : []
  return {
    ...now,
    leadership: leadership && {
      ...leadership,
      terms: [...(before.leadership?.terms ?? []), ...leadership.terms],
      changes: [...leadership.changes, ...unseen, ...(before.leadership?.changes ?? [])],
    },
    instances: instances && { ...instances, counts: [...(before.instances?.counts ?? []), ...instances.counts] },
    truncated: before.truncated || now.truncated,
  }
}

async function leaseItems(
  scope: Scope,
  cluster: ClusterRow,
  range: TimeSpan,
  { source, span }: { readonly source: EpochSource; readonly span: HistorySpan },
): Promise<Application[]> {
  const elected = await electedLeases(scope, cluster, { epoch: source.epoch, revision: span.toRevision })
  if (elected.length === 0) return []
  const { leases, truncated } = await readLeaseChanges(scope.reader, cluster, range)
  // Retention removes older renewals, so only the newest version shows that a Lease has expired.
  const newest = cluster.epochs.at(-1)
  const isNewest = source.epoch === newest?.epoch && span.toRevision === newest.storedRevision
  return elected.map(({ key = '', namespace, name, holder, since, expiresAt = '' }): Application => {
    const { steps = [], changes = [] } = leases.get(key) ?? {}
    const standing = (atMs: number, holder: string | null) => ({
      revision: 0n,
      atMs,
      isEstimated: false,
      queue: holder === null ? [] : [holder],
      waiters: 0,
    })
    const [first] = steps
    const fromMs = first === undefined && since !== null ? Math.max(range.fromMs, Date.parse(since)) : range.fromMs
    const before = first === undefined ? shortHolder(holder) : first.from
    const expiredMs = Math.max(range.fromMs, Date.parse(expiresAt))
    const isExpired = isNewest && Date.parse(expiresAt) + expirySlackMs < span.toMs
    const standings = [
      ...(truncated ? [] : [standing(fromMs, before)]),
      ...steps.map(({ atMs, to }) => standing(atMs, to)),
      ...(isExpired ? [standing(expiredMs, null)] : []),
    ]
    const terms = termsOf(standings, span.toMs)
    const leadership = {
      kind: 'lease' as const,
      holder: isExpired ? null : shortHolder(holder),
      waiters: [],
      terms,
      changes,
    }
    return {
      prefix: key,
      name: `${namespace}/${name}`,
      title: 'Lease',
      leadership,
      instances: null,
      checks: [],
      truncated,
    }
  })
}
