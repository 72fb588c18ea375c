import { z } from 'zod'
import type { AnswerOf, InputOf } from '../../contract'
import { parseRange, timeOf } from '../../core/time/instant'
import { authEditText } from '../../format/authEdit'
import { pageFrom, readCursor, writeCursor } from '../../history/common/pageCursor'
import { clusterOf, type Scope } from '../../history/common/scope'
import { readsAuth } from '../caveats/readsAuth'

const position = z.tuple([z.number().int().min(0)])

/** Lists the changes of etcd's users and roles that can have been made in a time range, newest first. */
export async function authChanges(scope: Scope, input: InputOf<'authChanges'>): Promise<AnswerOf<'authChanges'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const range = parseRange(input, scope.nowMs)
  const beforeId = readCursor(input.cursor, 'auth', position)?.[0]
  const [state, rows] = await Promise.all([
    scope.reader.authState(cluster),
    scope.reader.authChanges(cluster, { ...range, beforeId, limit: input.limit + 1 }),
  ])
  readsAuth(scope, cluster, state, range)
  const page = pageFrom(
    rows,
    input.limit,
    ({ id, fromMs, toMs, widens, edit }) => ({
      id: String(id),
      from: timeOf(fromMs),
      to: timeOf(toMs),
      widens,
      summary: authEditText(edit),
      edit,
    }),
    ({ id }) => writeCursor('auth', [id]),
  )
  return { ...page, readable: state?.deniedSinceMs === null, enabled: state?.enabled ?? null }
}
