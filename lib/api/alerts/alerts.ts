import { z } from 'zod'
import type { AnswerOf, alertsQuery, InputOf, ResponseOf } from '../../contract'
import { allInputs } from '../../contract/plain'
import { AppError, badRequest } from '../../core/errors'
import { parseRange, timeOf } from '../../core/time/instant'
import { ofCluster } from '../../history/common/caveats'
import { pageFrom, readCursor, writeCursor } from '../../history/common/pageCursor'
import { clusterOf, type Scope } from '../../history/common/scope'
import { readsInputs } from '../../query/caveats/readsMembers'
import type { WriteScope } from '../../query/common/writeScope'
import { type AlertContext, type AlertWithContext, alertContext } from './alertContext'
import { alertItem, eventItem } from './alertItem'
import { onePerOperation } from './onePerOperation'
import { someOfEachRule } from './someOfEachRule'

const alertPosition = z.tuple([z.number().int(), z.string().max(200)])
const eventPosition = z.tuple([z.number().int().min(0)])

/** Lists pending, firing and resolved alerts, newest first. Cancelled alerts appear only in the alert history. */
export async function alerts(scope: Scope, input: z.output<typeof alertsQuery>): Promise<AnswerOf<'alerts'>> {
  const clusterId = input.cluster === undefined ? undefined : (await clusterOf(scope, input.cluster)).id
  if (input.state !== 'resolved') await readsAlertInputs(scope, input.cluster)
  // A resolved alert is never silenced.
  const phases = input.silenced === 'true' ? (['pending', 'firing'] as const) : allPhases
  const { from = timeOf(0), to = 'now' } = input
  const hasRange = (input.from ?? input.to) !== undefined
  const filter = {
    phases: phases.filter((phase) => (input.state ?? phase) === phase && !(hasRange && phase === 'pending')),
    ...(hasRange && { during: parseRange({ from, to }, scope.nowMs) }),
    ...(clusterId === undefined ? {} : { clusterId }),
    ...(input.rule === undefined ? {} : { rule: input.rule }),
    ...(input.severity === undefined ? {} : { severity: input.severity }),
    ...(input.notices === undefined ? {} : { isNotice: input.notices === 'true' }),
  }
  if (input.perOperation === 'true') {
    if ((input.perRule ?? input.silenced) !== undefined)
      throw badRequest('perOperation', 'perOperation cannot be combined with perRule or silenced.')
    return onePerOperation(scope, filter, input)
  }
  const position = readCursor(input.cursor, 'alerts', alertPosition)
  if (input.perRule !== undefined) {
    if (input.state === undefined || input.state === 'resolved' || input.silenced !== undefined)
      throw badRequest('perRule', 'perRule needs state=firing or state=pending, and cannot be combined with silenced.')
    return someOfEachRule(scope, filter, input.perRule)
  }
  const contextOf = await alertContext(scope)
  const matchesFilter = ({ silencedBy }: AlertContext) =>
    input.silenced === undefined || (silencedBy !== null) === (input.silenced === 'true')
  const found: AlertWithContext[] = []
  // The store cannot match silences against labels, so filling one page may take several reads.
  for (let after = position === null ? null : { activeMs: position[0], id: position[1] }; ;) {
    const rows = await scope.reader.alerts(filter, { limit: input.limit + 1, after })
    for (const { row, context } of await contextOf(rows)) if (matchesFilter(context)) found.push({ row, context })
    const last = rows.at(-1)
    if (last === undefined || rows.length <= input.limit || found.length > input.limit) break
    after = { activeMs: last.activeMs, id: last.id }
  }
  return pageFrom(
    found.slice(0, input.limit + 1),
    input.limit,
    ({ row, context }) => alertItem(row, context),
    ({ row }) => writeCursor('alerts', [row.activeMs, row.id]),
  )
}

const allPhases = ['pending', 'firing', 'resolved'] as const

/** Lists the state transitions of alerts, newest first. */
export async function alertHistory(scope: Scope, input: InputOf<'alertHistory'>): Promise<ResponseOf<'alertHistory'>> {
  const position = readCursor(input.cursor, 'alert-history', eventPosition)
  const clusterId = input.cluster === undefined ? undefined : (await clusterOf(scope, input.cluster)).id
  const rows = await scope.reader.alertHistory(
    {
      ...(clusterId === undefined ? {} : { clusterId }),
      ...(input.rule === undefined ? {} : { rule: input.rule }),
      ...(input.alert === undefined ? {} : { alertId: input.alert }),
    },
    { limit: input.limit + 1, beforeSeq: position?.[0] ?? null },
  )
  return pageFrom(rows, input.limit, eventItem, (row) => writeCursor('alert-history', [row.seq]))
}

export async function acknowledgeAlert(
  scope: WriteScope,
  input: InputOf<'acknowledgeAlert'>,
): Promise<ResponseOf<'acknowledgeAlert'>> {
  // Read the alert first as an access check. The reader hides alerts of clusters that the caller may not access.
  const known = (await scope.reader.alert(input.id)) !== null
  if (known) {
    // A signed-in user cannot acknowledge under another name.
    await scope.operator.acknowledgeAlert(input.id, { ...input.body, by: scope.caller.name ?? input.body.by })
  }
  return oneAlert(scope, input)
}

export async function oneAlert(scope: Scope, { id }: Pick<InputOf<'alert'>, 'id'>): Promise<ResponseOf<'alert'>> {
  const row = await scope.reader.alert(id)
  if (row === null) throw new AppError('NOT_FOUND', 'Alert not found.', { subject: 'id' })
  const [item] = await (await alertContext(scope))([row])
  if (item === undefined) throw new AppError('INTERNAL', 'Could not build the response for the alert.')
  return alertItem(row, item.context)
}

/** No alert can start while its input is outdated, so an empty list is then no all-clear. */
async function readsAlertInputs(scope: Scope, name: string | undefined) {
  if (scope.caveats === undefined) return
  if (name !== undefined) return readsInputs(scope, await clusterOf(scope, name), allInputs)
  for (const row of await scope.reader.clusters())
    if (row.archivedMs == null && row.storageError === undefined)
      await ofCluster(scope, row.name, (own) => readsInputs(own, row, allInputs))
}
