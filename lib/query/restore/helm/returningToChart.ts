import { readObjectChange } from '../../../explain/lastBreak'
import { releaseOf } from '../../../explain/rules/release'
import type { Scope } from '../../../history/common/scope'
import type { JsonObject } from '../../../kubernetes/decode/decodeObject'
import { labelsIn, metadataOf } from '../../../kubernetes/decode/identity'
import { restoresChartValues } from '../../../kubernetes/restore/helm/restoresChartValues'
import type { ChangeRow, ClusterRow } from '../../../store/store'
import type { Written } from '../checkedCommands'
import { epochHistory } from '../epochHistory'

/** Selects the objects of Helm in which a rollback only takes back manual edits. Each is its `live` or else its `recorded` version. */
export async function returningToChart(
  scope: Scope,
  cluster: ClusterRow,
  written: readonly (Written & { readonly row: ChangeRow })[],
): Promise<JsonObject[]> {
  const found = await Promise.all(
    written
      .filter(
        ({ recorded }) => labelsIn(metadataOf(recorded), 'annotations')['meta.helm.sh/release-name'] !== undefined,
      )
      .map(async ({ row, live, recorded }) => {
        const isCharted = live ? restoresChartValues(live, recorded) : await wasDeletedByHand(scope, cluster, row)
        return isCharted ? [live ?? recorded] : []
      }),
  )
  return found.flat()
}

/** Only the Secrets of the release show whether Helm was running. */
async function wasDeletedByHand(scope: Scope, cluster: ClusterRow, { key, namespace, revision }: ChangeRow) {
  const history = epochHistory(scope, cluster, key)
  const [deletion] = await history.changes({ key, fromRevision: revision, ops: ['delete'] }, 1)
  if (deletion === undefined || history.isRelisted(deletion) || !(await history.canSee('secrets', namespace)))
    return false
  return (await releaseOf(history, await readObjectChange(history, deletion))) === null
}
