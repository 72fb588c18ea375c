import { z } from 'zod'
import { describeDifference } from '../../applications/describeDifference'
import type { AnswerOf, CompareItem, InputOf } from '../../contract'
import { typeAsEdit } from '../../contract/history/routine'
import { leaseChangeBetween, leaseSummary } from '../../core/cluster/leaseChange'
import { keyFieldsOf, prefixOf, prefixRange, textOfBytes } from '../../core/text/keyBytes'
import { timeOrNull } from '../../core/time/instant'
import { derivedResources } from '../../explain/operation'
import { profilesOf } from '../../history/applications/profilesOf'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { mapInBatches } from '../../history/common/mapInBatches'
import { digits, readCursor, writeCursor } from '../../history/common/pageCursor'
import { isOfApp } from '../../history/common/recordedObject'
import { recordedIn } from '../../history/common/recordedScope'
import { type ResolvedPoint, resolveCoveredPoint } from '../../history/common/resolvePoint'
import { clusterOf, type Scope } from '../../history/common/scope'
import type { NetSide } from '../../kubernetes/describe/netSummary'
import type { ChangeRow, ClusterRow, DifferenceRow } from '../../store/store'
import { keysUnder } from '../caveats/askedKeys'
import { readsKeysAt } from '../caveats/reads'
import { environmentsOf } from '../values/counterparts'
import { compareEnvironments, unknownDifference } from './compareEnvironments'

/** The cursor pins both revisions, so that the pages of a comparison with `now` stay consistent during writes. */
const epochShape = z.number().int().min(0)
const keyShape = z.string().regex(/^[A-Za-z0-9_-]*$/)
const uncertainShape = z.array(z.tuple([epochShape, digits, digits])).max(2)
const cursorShape = z.tuple([epochShape, digits, epochShape, digits, keyShape, uncertainShape])

/**
 * Lists the keys under a prefix that differ between two points in history. Rejects with NOT_COVERED if the complete
 * state at either point is unknown.
 */
export async function compare(scope: Scope, input: InputOf<'compare'>): Promise<AnswerOf<'compare'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const environments = environmentsOf(input, kubernetesPrefixesOf(scope, cluster))
  if (environments !== null) return compareEnvironments(scope, input, environments)
  const cursor = readCursor(input.cursor, 'compare', cursorShape)
  const between = cursor
    ? {
        from: { epoch: cursor[0], revision: BigInt(cursor[1]) },
        to: { epoch: cursor[2], revision: BigInt(cursor[3]) },
        uncertain: cursor[5].map(([epoch, from, to]) => ({
          epoch,
          fromRevision: BigInt(from),
          toRevision: BigInt(to),
        })),
      }
    : await resolveEnds(scope, cluster, input)
  if (cursor)
    await readsKeysAt(scope, cluster, keysUnder(input), [
      { ...between.from, at: input.from },
      { ...between.to, at: input.to },
    ])
  const { rows, nextKey } = await scope.reader.differences(cluster, between, prefixRange(prefixOf(input)), {
    limit: input.limit,
    fromKey: cursor ? new Uint8Array(Buffer.from(cursor[4], 'base64url')) : null,
  })
  const { from, to } = between
  const isRecorded = recordedIn(scope, cluster, [from.epoch, to.epoch])
  const recorded = rows.filter((row) => isRecorded(subjectOf(row).key))
  const selected = await mapInBatches(recorded, async (row) =>
    (await matchesSelection(scope, cluster, row, input)) ? [await itemOf(scope, cluster, row)] : [],
  )
  const [fromMs, toMs] = await Promise.all(
    [from, to].map((point) => scope.reader.timeOf(cluster, point.epoch, point.revision)),
  )
  return {
    from: { epoch: from.epoch, revision: String(from.revision), at: timeOrNull(fromMs ?? null) },
    to: { epoch: to.epoch, revision: String(to.revision), at: timeOrNull(toMs ?? null) },
    items: selected.flat(),
    nextCursor:
      nextKey &&
      writeCursor('compare', [
        from.epoch,
        String(from.revision),
        to.epoch,
        String(to.revision),
        Buffer.from(nextKey).toString('base64url'),
        between.uncertain.map(({ epoch, fromRevision, toRevision }) => [
          epoch,
          String(fromRevision),
          String(toRevision),
        ]),
      ]),
  }
}

const unnamed = { key: new Uint8Array(0), resource: null, namespace: null, name: null }
const subjectOf = ({ before, after, subject }: DifferenceRow) => after ?? before ?? subject ?? unnamed

/** Whether a key belongs to the requested namespace and application. */
async function matchesSelection(
  scope: Scope,
  cluster: ClusterRow,
  row: DifferenceRow,
  { namespace, app }: Pick<InputOf<'compare'>, 'namespace' | 'app'>,
): Promise<boolean> {
  const subject = subjectOf(row)
  if (namespace !== undefined && namespace !== (subject.resource === 'namespaces' ? subject.name : subject.namespace))
    return false
  const alive = [row.after, row.before].find((side) => side !== null && side.op !== 'delete') ?? undefined
  // The labels of an unknown version could have assigned it to the application.
  if (opOf(row) === 'unknown' && (alive === undefined || !derivedResources.includes(subject.resource ?? '')))
    return true
  if (app === undefined || alive === undefined) return app === undefined
  const version = await scope.reader.valueAt(cluster, alive.epoch, alive.key, alive.revision)
  return version !== null && isOfApp(version, app)
}

/** Ends among unobserved changes move outwards, so that every key that can differ is examined. */
async function resolveEnds(scope: Scope, cluster: ClusterRow, input: InputOf<'compare'>) {
  const { epoch } = input
  const range = prefixRange(prefixOf(input))
  const from = await resolveCoveredPoint(scope, cluster, input.from, { parameter: 'from', epoch, range })
  const to = await resolveCoveredPoint(scope, cluster, input.to, { parameter: 'to', epoch, range })
  await readsKeysAt(scope, cluster, keysUnder(input), [
    { ...from, at: input.from },
    { ...to, at: input.to },
  ])
  const earliest = ({ epoch, revision, uncertain }: ResolvedPoint) => ({
    epoch,
    revision: uncertain ? uncertain.fromRevision - 1n : revision,
  })
  const latest = ({ epoch, revision, uncertain }: ResolvedPoint) => ({
    epoch,
    revision: uncertain?.toRevision ?? revision,
  })
  const isForward = earliest(from).revision <= earliest(to).revision && latest(from).revision <= latest(to).revision
  return {
    from: isForward ? earliest(from) : latest(from),
    to: isForward ? latest(to) : earliest(to),
    uncertain: [from, to].flatMap(({ uncertain }) => uncertain ?? []),
  }
}

async function itemOf(scope: Scope, cluster: ClusterRow, row: DifferenceRow): Promise<CompareItem> {
  const [before, after] = [alive(row.before), alive(row.after)]
  const { key, resource, namespace, name } = subjectOf(row)
  return {
    ...keyFieldsOf(key),
    op: opOf(row),
    ...(row.known && { approximate: true }),
    ...(row.isUncertain && { uncertain: true }),
    fromRevision: before && String(before.revision),
    toRevision: row.after && String(row.after.revision),
    resource,
    namespace,
    name,
    redacted: [before, after].some((side) => side !== null && side.fingerprint !== null),
    ...(await describe(scope, cluster, row)),
  }
}

function opOf({ before, after, unknown, known, isUncertain }: DifferenceRow): CompareItem['op'] {
  if (isUncertain) return 'unknown'
  if (known === 'routine') return 'update'
  if (unknown && known === undefined) return 'unknown'
  return alive(before) === null ? 'create' : alive(after) === null ? 'delete' : 'update'
}

function alive(row: ChangeRow | null): ChangeRow | null {
  return row === null || row.op === 'delete' ? null : row
}

/** Summarizes a difference. Reuses the stored summary if the key changed once, and otherwise compares the values. */
async function describe(
  scope: Scope,
  cluster: ClusterRow,
  row: DifferenceRow,
): Promise<Pick<CompareItem, 'summary' | 'significance'>> {
  if (row.isUncertain) return uncertainDifference(scope, cluster, row)
  if (row.known === 'routine') return routineDifference(row)
  if (row.unknown && row.known === undefined) return unknownDifference
  const lease = leaseChangeBetween(row.before, row.after)
  if (lease === null && row.single && row.after !== null && row.after.summary !== null) {
    return { summary: row.after.summary, significance: typeAsEdit(row.after) }
  }
  const { key, resource, name } = subjectOf(row)
  const [before, after] = await Promise.all([sideOf(scope, cluster, row.before), sideOf(scope, cluster, row.after)])
  const leaseId = (alive(row.after) ?? row.before)?.leaseId ?? 0n
  const subject = { key: textOfBytes(key) ?? '', resource, name, leaseId }
  const described = describeDifference(profilesOf(cluster), subject, before, after)
  if (lease !== null) {
    const summary = leaseSummary(lease, isSameValue(before, after) ? null : described.summary)
    return { summary, significance: 'spec' }
  }
  const isEdit = described.significance === 'spec' || described.significance === 'metadata'
  return row.unknown && !isEdit && opOf(row) === 'update' ? routineDifference(row) : described
}

const isSameValue = (a: NetSide, b: NetSide) =>
  Buffer.from(a.value ?? a.fingerprint ?? []).equals(Buffer.from(b.value ?? b.fingerprint ?? []))

/** It counts as an edit if any change of the key between the two versions is one. */
async function uncertainDifference(scope: Scope, cluster: ClusterRow, row: DifferenceRow) {
  const ends = [row.before, row.after].map((side) => side?.revision ?? 0n).sort((a, b) => Number(a - b))
  const [fromRevision = 0n, toRevision = 0n] = ends
  const filter = { key: subjectOf(row).key, fromRevision: fromRevision + 1n, toRevision, routine: 'all' } as const
  const page = { order: 'asc', limit: 1, after: null, withoutSummaries: true } as const
  const [edit] = await scope.reader.changes(cluster, { ...filter, significances: ['spec', 'metadata'] }, page)
  const change = edit ?? row.after ?? row.before
  return {
    summary: 'changed at a time that was not observed, around one of the compared times',
    significance: change === null ? 'spec' : typeAsEdit(change),
  } as const
}

function routineDifference({ before, after }: DifferenceRow): Pick<CompareItem, 'summary' | 'significance'> {
  return {
    summary: 'only routine writes may differ; retention removed them',
    significance: (after ?? before)?.significance === 'heartbeat' ? 'heartbeat' : 'status',
  }
}

async function sideOf(scope: Scope, cluster: ClusterRow, row: ChangeRow | null): Promise<NetSide> {
  if (row === null || row.op === 'delete') return { value: null, fingerprint: null }
  const value = await scope.reader.valueWritten(cluster, row)
  return { value, fingerprint: value === null ? row.fingerprint : null }
}
