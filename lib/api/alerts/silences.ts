import { randomUUID } from 'node:crypto'
import { isSilenceShown } from '../../access'
import { builtInRules } from '../../alerts/builtin'
import { firingAlerts } from '../../alerts/notify/firingAlerts'
import { incidentAlertsAt } from '../../alerts/notify/incidents/incidentAlerts'
import { notifiedAlertOf } from '../../alerts/notify/notification'
import { compileSilences, windowOf } from '../../alerts/notify/silencing'
import type { InputOf, ResponseOf, Silence, SilenceInput } from '../../contract'
import { compileMatchers } from '../../contract/alerts/labelMatch'
import { AppError, badRequest } from '../../core/errors'
import { readDuration } from '../../core/parse/quantity'
import { parseInstant, timeOf } from '../../core/time/instant'
import { dayMs } from '../../core/time/lengths'
import type { Scope } from '../../history/common/scope'
import type { WriteScope } from '../../query/common/writeScope'
import type { SilenceRow } from '../../store'

const silencesLimit = 1_000
/** A silence is limited to a year, because users would forget a longer one and the alerts that it hides. */
const maxDurationMs = 366 * dayMs

export async function silences(scope: WriteScope, input: InputOf<'silences'>): Promise<ResponseOf<'silences'>> {
  const keepsRulesHidden = await hiddenRuleCheck(scope)
  const shown = (await scope.reader.silences(0)).filter(
    (row) => isSilenceShown(scope.caller, row) && keepsRulesHidden(row),
  )
  const items = await itemsOf(scope, shown)
  return { items: items.filter((item) => input.state === undefined || item.state === input.state), nextCursor: null }
}

/** A viewer of some namespaces must not read the name of a hidden rule in someone else's silence. */
async function hiddenRuleCheck({ reader, caller }: WriteScope): Promise<(row: SilenceRow) => boolean> {
  if (caller.namespaces === null) return () => true
  const names = new Set([...builtInRules, ...(await reader.alertRules())].map(({ name }) => name))
  return ({ author, matchers }) =>
    author === caller.name || matchers.every(({ name, value }) => name !== 'alertname' || names.has(value))
}

export async function silence(scope: WriteScope, input: InputOf<'silence'>): Promise<Silence> {
  return itemOf(scope, await rowOf(scope, input.id))
}

export async function createSilence(scope: WriteScope, { body }: InputOf<'createSilence'>): Promise<Silence> {
  const id = `silence-${scope.writeId ?? randomUUID()}`
  const created = await scope.reader.silence(id)
  if (created !== null) return itemOf(scope, created)
  const existing = await scope.reader.silences(scope.nowMs)
  if (existing.length >= silencesLimit) {
    throw badRequest('body', `The limit of ${existing.length} silences has been reached. End one first.`)
  }
  const author = scope.caller.name ?? body.author
  const row = { ...validateSilence(body, scope.nowMs, null), author, id, createdMs: scope.nowMs }
  await scope.operator.saveSilence(row)
  return itemOf(scope, row)
}

export async function changeSilence(scope: WriteScope, { id, body }: InputOf<'changeSilence'>): Promise<Silence> {
  const before = await rowOf(scope, id)
  const author = scope.caller.name === null ? body.author : before.author
  const row = { ...validateSilence(body, scope.nowMs, before), author, id, createdMs: before.createdMs }
  await scope.operator.saveSilence(row)
  return itemOf(scope, row)
}

/** A weekly silence also runs between its periods. */
const isRunning = (row: SilenceRow, nowMs: number) => row.startsMs <= nowMs && windowOf(row, nowMs) !== null

/** Ends a running silence but keeps it in the list. Deletes one that has not started or has expired. */
export async function deleteSilence(
  scope: WriteScope,
  { id, keep }: InputOf<'deleteSilence'>,
): Promise<ResponseOf<'deleteSilence'>> {
  const row = await rowOf(scope, id)
  if (!isRunning(row, scope.nowMs)) {
    if (keep === 'true') return { silence: await itemOf(scope, row) }
    await scope.operator.deleteSilence(id)
    return { silence: null }
  }
  const ended = { ...row, endsMs: scope.nowMs, updatedMs: scope.nowMs }
  await scope.operator.saveSilence(ended)
  return { silence: await itemOf(scope, ended) }
}

function validateSilence(
  body: SilenceInput,
  nowMs: number,
  before: SilenceRow | null,
): Omit<SilenceRow, 'id' | 'createdMs'> {
  // Editing an active silence keeps its start time if the request says "now".
  const keepsStart = before !== null && body.startsAt === 'now' && isRunning(before, nowMs)
  const startsMs = keepsStart ? before.startsMs : parseStart(body.startsAt, nowMs)
  const endsMs = parseEnd(body.endsAt, Math.max(startsMs, nowMs), nowMs)
  if (endsMs <= startsMs) throw badRequest('endsAt', 'endsAt must be after the start.')
  if (endsMs <= nowMs) throw badRequest('endsAt', 'endsAt must be in the future.')
  if (endsMs - startsMs > maxDurationMs) throw badRequest('endsAt', 'endsAt must be at most one year after the start.')
  if (compileMatchers(body.matchers)({})) {
    throw badRequest(
      'matchers',
      'At least one matcher must require a non-empty label. These matchers could silence every alert.',
    )
  }
  const { matchers, author, reason, schedule = before?.schedule ?? [] } = body
  if (windowOf({ startsMs, endsMs, schedule }, nowMs) === null)
    throw badRequest('endsAt', 'endsAt must be after the start of the next weekly period.')
  return { matchers, author, reason, startsMs, endsMs, schedule, updatedMs: nowMs }
}

function parseStart(text: string, nowMs: number): number {
  if ('fault' in readDuration(text)) return parseInstant(text, nowMs, 'startsAt')
  // A bare "1h" is ambiguous. Elsewhere in the API it means an hour ago, but here it could mean in an hour.
  throw badRequest('startsAt', 'A relative start needs a sign, such as +1h or -1h.')
}

/** Parses `endsAt`. A duration, with or without a plus sign, is relative to `fromMs`. */
function parseEnd(text: string, fromMs: number, nowMs: number): number {
  const span = readDuration(text.replace(/^\s*\+/, ''))
  return 'value' in span ? fromMs + Math.round(span.value) : parseInstant(text, nowMs, 'endsAt')
}

async function rowOf(scope: WriteScope, id: string): Promise<SilenceRow> {
  const row = await scope.reader.silence(id)
  if (row === null || !(await hiddenRuleCheck(scope))(row))
    throw new AppError('NOT_FOUND', 'Silence not found.', { subject: 'id' })
  return row
}

async function itemOf(scope: Scope, row: SilenceRow): Promise<Silence> {
  const [item] = await itemsOf(scope, [row])
  if (item === undefined) throw new AppError('INTERNAL', 'Could not build the response for the silence.')
  return item
}

async function itemsOf(scope: Scope, rows: readonly SilenceRow[]): Promise<Silence[]> {
  const { nowMs } = scope
  const active = rows.some((row) => isRunning(row, nowMs))
  const firing = active ? (await firingAlerts(scope.reader)).map(notifiedAlertOf) : []
  const incidents = incidentAlertsAt(scope.reader, compileSilences(rows), nowMs)
  const inherited = await Promise.all(firing.map(incidents.silenceOf))
  const countOf = (row: SilenceRow) => {
    const matches = compileMatchers(row.matchers)
    return firing.filter(({ labels }, at) => matches(labels) || inherited[at]?.id === row.id).length
  }
  return rows.map((row) => {
    const window = windowOf(row, nowMs)
    const isActive = window?.startsMs === nowMs
    const weekly = {
      schedule: [...(row.schedule ?? [])],
      ...(window && (isActive ? { activeUntil: timeOf(window.endsMs) } : { nextStartsAt: timeOf(window.startsMs) })),
    }
    return {
      id: row.id,
      matchers: [...row.matchers],
      author: row.author,
      reason: row.reason,
      startsAt: timeOf(row.startsMs),
      endsAt: timeOf(row.endsMs),
      createdAt: timeOf(row.createdMs),
      updatedAt: timeOf(row.updatedMs),
      ...(weekly.schedule.length > 0 && weekly),
      state: window === null ? 'expired' : isActive ? 'active' : 'pending',
      matched: isActive ? countOf(row) : 0,
    }
  })
}
