import { bytesOfText } from '../../../core/text/keyBytes'
import { minuteMs } from '../../../core/time/lengths'
import { readObjectChange } from '../../../explain/lastBreak'
import { keyTextOf, type ObjectHistory } from '../../../explain/objectHistory'
import { changeAt, derivedResources } from '../../../explain/operation'
import { isReverted } from '../../../explain/suspects'
import type { ObjectChange } from '../../../explain/version'
import { changeOfObject } from '../../../kubernetes/describe/objectChange'
import type { Episode } from '../../../store/interfaces/problems'
import type { ChangeRow } from '../../../store/store'
import { subjectOf } from '../../explain/explainAt'
import { blamedStep } from './joinEpisodes'

/** Controllers and kubelets retry within this time. */
const retryMs = 20 * minuteMs
const maxEdits = 20

/**
 * Finds the change that ended an episode at `history.now`. It is proven if it deleted the failing object, or altered
 * again what the proven cause had changed. Otherwise, it is the last edit of an object that was involved.
 */
export async function fixOf(history: ObjectHistory, episode: Episode): Promise<Episode['fix']> {
  const { key, revision, blame } = episode
  const blamed = blamedStep(episode)
  const keys = new Set([...blame.causes, ...blame.suspects.slice(0, 1), { key }].flatMap((one) => one.key ?? []))
  const filter = {
    significances: ['spec', 'metadata'] as const,
    fromRevision: BigInt(revision) + 1n,
    fromMs: history.now.atMs - retryMs,
  }
  const edits = (
    await Promise.all([...keys].map((one) => history.changes({ ...filter, key: bytesOfText(one) }, maxEdits)))
  )
    .flat()
    .filter(
      (row) => !history.isRelisted(row) && (keyTextOf(row) === key || !derivedResources.includes(row.resource ?? '')),
    )
    .sort((a, b) => Number(b.revision - a.revision))
  const stepOf = async (row: ChangeRow, isProven: boolean) => ({
    ...(await subjectOf(history, keyTextOf(row), row.revision)),
    ...{ revision: String(row.revision), atMs: row.atMs, isProven, isDeletion: row.op === 'delete' },
  })
  const deletion = edits.find((row) => keyTextOf(row) === key)
  if (deletion?.op === 'delete') return stepOf(deletion, true)
  // A Node that returns is repaired outside the cluster, and its taints only follow.
  if (blamed?.state !== undefined && ['Node', 'Lease'].includes(blamed.kind)) return undefined
  const cause = blamed && (await changeAt(history, { ...blamed, revision: BigInt(blamed.revision) }))
  for (const row of edits.filter((one) => keyTextOf(one) === cause?.key)) {
    if (cause && (await altersAgain(history, cause, row))) return stepOf(row, blame.causes.length > 0)
  }
  const last = edits.find(({ significance }) => significance === 'spec')
  return last && stepOf(last, false)
}

async function altersAgain(history: ObjectHistory, cause: ObjectChange, row: ChangeRow): Promise<boolean> {
  if (await isReverted(history, cause, row.revision)) return !(await isReverted(history, cause, row.revision - 1n))
  const [earlier, later] = [cause, await readObjectChange(history, row)].map(({ before, after }) =>
    before && after
      ? changeOfObject(before.object, after.object).desired.map(({ path }) => `${path.join('\0')}\0`)
      : [],
  )
  return (earlier ?? []).some((a) => later?.some((b) => a.startsWith(b) || b.startsWith(a)))
}
