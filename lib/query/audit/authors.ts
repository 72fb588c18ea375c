import { type AnswerOf, candidatesOf, type InputOf } from '../../contract'
import { peopleFilter } from '../../contract/history/heartbeats'
import { authorsOf } from '../../history/audit/auditItem'
import { changeFilter } from '../../history/changes/changeFilter'
import { findChanges, withNamespaceObjects } from '../../history/changes/findChanges'
import { mapInBatches } from '../../history/common/mapInBatches'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import { clusterOf, type Scope } from '../../history/common/scope'
import type { ChangeFilter, ClusterRow } from '../../store'
import { readsChanges } from '../caveats/readsChanges'

/** A search must read each match, because a count from the index would reveal hidden text. It counts only the newest. */
const maxSearchedChanges = 10_000

interface AuthorCount {
  readonly author?: readonly { readonly user: string; readonly actingAs: string | null }[] | undefined
  readonly manager?: string | null
  readonly changes: number
}

/** Counts the matching changes by author, to suggest values for the filter. */
export async function authors(scope: Scope, input: InputOf<'authors'>): Promise<AnswerOf<'authors'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const filter = await changeFilter(scope, cluster, input)
  const { counts, oldestMs } = await (filter.text === undefined ? countAll : countFound)(scope, cluster, filter)
  await readsChanges(scope, cluster, filter, oldestMs)
  const hasAuditLog = (await scope.reader.lastAuditMs(cluster)) !== null
  const { keepsUser, editsForPeople } = peopleFilter(snapshotOf(cluster, scope.nowMs)?.document)
  const items = new Map<string, AnswerOf<'authors'>['items'][number]>()
  for (const { author = [], manager, changes } of counts) {
    const users = author.flatMap(({ user, actingAs }) => [user, actingAs ?? ''])
    const source = users.length > 0 ? 'user' : 'manager'
    for (const name of new Set(source === 'user' ? users : [manager ?? ''])) {
      if (name === '') continue
      const isPerson = source === 'user' ? keepsUser({ user: name, actingAs: null }) : editsForPeople(name)
      const item = items.get(name) ?? { name, source, isPerson, changes: 0 }
      items.set(name, { ...item, changes: item.changes + changes })
    }
  }
  return {
    items: [...items.values()].sort((a, b) => b.changes - a.changes || a.name.localeCompare(b.name)),
    hasAuditLog,
    countedChanges: counts.reduce((sum, { changes }) => sum + changes, 0),
    truncated: oldestMs !== undefined,
  }
}

/** `oldestMs` is set if older matches were not counted. */
type Counted = Promise<{ counts: AuthorCount[]; oldestMs?: number | undefined }>

async function countAll({ reader }: Scope, cluster: ClusterRow, filter: ChangeFilter): Counted {
  const count = (part: ChangeFilter) => reader.countChanges(cluster, part, { by: ['author', 'manager'] })
  return { counts: (await mapInBatches(withNamespaceObjects(filter), count)).flat() }
}

async function countFound(scope: Scope, cluster: ClusterRow, filter: ChangeFilter): Counted {
  const page = { order: 'desc', limit: maxSearchedChanges + 1, after: null } as const
  const { rows, unsearched } = await findChanges(scope, cluster, filter, page)
  const counted = rows.slice(0, maxSearchedChanges)
  const byOf = await authorsOf(scope, cluster, counted)
  const counts = counted.map((row) => {
    const by = byOf(row)
    return { author: by && candidatesOf(by), manager: row.manager, changes: 1 }
  })
  return { counts, oldestMs: (unsearched ?? rows[maxSearchedChanges])?.atMs }
}
