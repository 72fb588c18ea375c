import { operationHref, screenHref } from '../../contract/plain'
import { prefixOfSeries } from '../../format/keySeries'
import { operationName } from '../../format/operationName'
import { mostImportantFirst } from '../../format/operationOrder'
import { plural } from '../../format/units'
import { changeIdOf } from '../../history/changes/changeWithId'
import type { GroupedChange } from '../../history/changes/groupedChanges'
import type { ChangeRow } from '../../store/store'
import { objectsTitle, summaryOf, wordsOf, writerOf } from './changeTexts'
import { wholeOutcome } from './deployEvents'
import { type Happening, rangeAround, rangeParam, type Source } from './happening'
import type { LongSeries } from './readEdits'
import type { Work } from './readWork'

const verbs = { create: 'Created', update: 'Changed', delete: 'Deleted' }

/** Returns the event of work that started no rollout. */
export function editEvent(source: Source, work: Work, byPeople: ReadonlySet<GroupedChange>): Happening | [] {
  const { cluster, scope } = source
  const changes = work.changes.filter((one) => byPeople.has(one))
  const sorted = mostImportantFirst(changes, ({ grouping }) => grouping?.operation)
  const [lead] = sorted
  if (lead === undefined) return []
  const rows = sorted.map(({ row }) => row)
  const [fromMs, toMs] = [changes.at(-1)?.row.atMs ?? 0, changes[0]?.row.atMs ?? 0]
  const covers: Happening['covers'] = ({ changeId }) => rows.some((row) => changeIdOf(row) === changeId)
  if (work.kind === 'series') {
    const series = { branch: prefixOfSeries(changes), changes: rows.length, fromMs, toMs, isSteady: true }
    return { ...seriesEvent(source, series), covers }
  }
  const isOperation = work.kind === 'operation' && changes.length > 1
  const tool = isOperation ? lead.grouping?.operation?.tool : undefined
  // The name of a command says less than its objects.
  const hasName = tool !== undefined && tool !== 'command'
  const verb = rows.every(({ op }) => op === lead.op) ? verbs[lead.op] : verbs.update
  const id = changeIdOf(lead.row)
  return {
    kind: 'edit',
    cluster: cluster.name,
    fromMs,
    toMs,
    severity: 'info',
    isOpen: false,
    count: rows.length,
    get title() {
      return hasName ? wordsOf(source, operationName(changes)) : `${verb} ${objectsTitle(rows)}`
    },
    outcome: '',
    get href() {
      return isOperation
        ? operationHref(cluster.name, id)
        : screenHref(cluster.name, 'history', { ...rangeAround(fromMs, toMs, scope.nowMs), people: '1', at: id })
    },
    covers,
    async describe() {
      const summary = `${hasName ? `${objectsTitle([lead.row])}: ` : ''}${await summaryOf(source, lead.row)}`
      const detail = rows.length === 1 ? summary : `${plural(rows.length, 'change')}, such as: ${summary}`
      const outcome = await wholeOutcome(source, work)
      return {
        detail,
        author: writerOf(source, lead),
        ...(outcome && outcome.state !== 'applied' && { outcome: outcome.text }),
      }
    },
  }
}

export function seriesEvent({ cluster, scope }: Source, series: LongSeries): Happening {
  const { branch, changes, fromMs, toMs, isSteady } = series
  const where = branch === '' ? '' : ` under ${branch}`
  return {
    kind: isSteady ? 'rewrites' : 'edit',
    cluster: cluster.name,
    fromMs,
    toMs,
    severity: 'info',
    isOpen: false,
    count: changes,
    title: isSteady ? `A program created or deleted keys${where}` : `Keys were created or deleted${where}`,
    outcome: '',
    href: screenHref(cluster.name, 'history', { ...rangeAround(fromMs, toMs, scope.nowMs), prefix: branch }),
    describe: async () => ({ detail: plural(changes, 'change') }),
  }
}

/** It has no time, so that it comes after the edits. */
export function rewritesEvent({ cluster, span }: Source, rewritten: readonly ChangeRow[]): Happening[] {
  if (rewritten.length === 0) return []
  const event: Happening = {
    kind: 'rewrites',
    cluster: cluster.name,
    fromMs: null,
    toMs: null,
    severity: 'info',
    isOpen: false,
    title: `${plural(rewritten.length, 'key')} rewritten again and again`,
    outcome: '',
    href: screenHref(cluster.name, 'history', rangeParam(span.fromMs, span.toMs)),
    describe: async () => ({ detail: objectsTitle(rewritten, 3) }),
  }
  return [event]
}
