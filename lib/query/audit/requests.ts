import { z } from 'zod'
import type { AnswerOf, AuditRequestItem, InputOf } from '../../contract'
import { parseRange, timeOf } from '../../core/time/instant'
import { auditItem, toolOf } from '../../history/audit/auditItem'
import { readCursor, writeCursor } from '../../history/common/pageCursor'
import { clusterOf, type Scope } from '../../history/common/scope'
import { maxClientLoads, type NotablePosition } from '../../store/interfaces/audit'
import { readsAudit, readsRequests } from '../caveats/readsAudit'
import { examineRequests } from './examineRequests'

const number = z.number().int().min(0)
const position = z.tuple([number, number, number])

/** A filter has no index, so one page examines at most this many requests. */
const maxExamined = 20_000

/** Lists denied requests, container sessions or Secret reads, newest first. */
export async function requests(scope: Scope, input: InputOf<'requests'>): Promise<AnswerOf<'requests'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const range = parseRange(input, scope.nowMs)
  await readsRequests(scope, cluster, range)
  const kind = `requests-${input.kind}`
  const cursor = readCursor(input.cursor, kind, position)
  const before = cursor && { atMs: cursor[0], page: cursor[1], place: cursor[2] }
  const cursorOf = ({ atMs, page, place }: NotablePosition) => writeCursor(kind, [atMs, page, place])
  const items: AuditRequestItem[] = []
  const hidden = { helm: 0, automation: 0 }
  let [examined, last] = [0, before]
  for await (const found of examineRequests(scope, cluster, input, { ...range, before, firstRead: input.limit + 1 })) {
    if (last !== null && examined === maxExamined) {
      const stopped = items.length < input.limit && { searchedTo: timeOf(last.atMs) }
      return { items, hidden, nextCursor: cursorOf(last), ...stopped }
    }
    if (found.outcome === 'listed') {
      if (last !== null && items.length === input.limit) return { items, hidden, nextCursor: cursorOf(last) }
      items.push(auditItem(found.request))
    } else if (found.outcome === 'hidden' && found.routine !== null) hidden[found.routine]++
    examined++
    last = found
  }
  return { items, hidden, nextCursor: null }
}

/** The API server's clients, busiest first. */
export async function clients(scope: Scope, input: InputOf<'clients'>): Promise<AnswerOf<'clients'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { fromMs, toMs } = parseRange(input, scope.nowMs)
  await readsAudit(scope, cluster, { fromMs, toMs })
  const span = await scope.reader.auditSpan(cluster)
  const loads = span === null ? [] : await scope.reader.clientLoads(cluster, fromMs, toMs)
  return {
    items: loads.map(({ minutes, ...load }) => ({
      ...load,
      tool: toolOf(load.agent),
      points: minutes.map(([atMs, count]): [number, number] => [atMs, count]),
    })),
    truncated: loads.length >= maxClientLoads,
    span: span && { requests: span.requests, from: timeOf(span.firstMs), to: timeOf(span.lastMs) },
    webhook: {
      externalUrl: scope.webhook?.externalUrl ?? null,
      needsToken: scope.webhook?.needsToken ?? false,
      rejected: (scope.webhook?.rejected.of(cluster.name) ?? []).map(({ status, reason, batches, lastMs }) => ({
        status,
        reason,
        batches,
        lastAt: timeOf(lastMs),
      })),
    },
  }
}
