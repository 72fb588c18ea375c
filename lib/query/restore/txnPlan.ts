import { commandTargetOf } from '../../contract'
import { printKey } from '../../core/text/printedKey'
import { txnCommand, txnScriptCommand } from '../../format/clusterCommands'
import { fileNameOf } from '../../format/credentialFiles'
import { mapInBatches } from '../../history/common/mapInBatches'
import type { Scope } from '../../history/common/scope'
import { presentValue } from '../../kubernetes/decode/presentValue'
import type { ClusterRow } from '../../store/store'
import { printForComparison } from '../values/printForComparison'
import { latestRowOf } from './exportTarget'
import { hasCredentials, type RollbackPlan, type RollbackWrite } from './plainRollback'
import type { Preview } from './plan'
import { batchesOf, noteLines, txnFile, txnScript } from './txnFile'
import { adviceOf } from './undoAdvice'

/** One transaction of etcd can have this many. */
const maxPreviews = 128

/** Turns writes of plain keys into their file, its command and its preview. */
export async function txnPlan(
  scope: Scope,
  cluster: ClusterRow,
  plan: RollbackPlan,
  heading: readonly string[],
  stem: string,
) {
  const { length: count } = batchesOf(plan.writes)
  const isSecret = hasCredentials(plan)
  const name = fileNameOf(stem, count > 1 ? 'sh' : 'txn', isSecret)
  const text = (count > 1 ? txnScript : txnFile)(cluster, plan, heading)
  const notAtomic = `The undo exceeds etcd's limit of 128 operations or 1.5 MiB, so a script checks all keys and then runs ${count} transactions. Clients can see the state between them.`
  return {
    file: { name, text, exportQuery: {}, ...(isSecret && { hasCredentials: true }) },
    commands: [(count > 1 ? txnScriptCommand : txnCommand)(commandTargetOf(cluster), name).text],
    objects: await mapInBatches(plan.writes.slice(0, maxPreviews), (write) => previewOf(scope, cluster, write)),
    truncated: plan.writes.length > maxPreviews,
    notes: noteLines(plan, heading),
    advice: count > 1 ? adviceOf('manifest', notAtomic) : [],
  }
}

async function previewOf(scope: Scope, cluster: ClusterRow, { key, value }: RollbackWrite): Promise<Preview> {
  const live = await latestRowOf(scope, cluster, key)
  const print = (one: Uint8Array | null) =>
    one ? printForComparison(presentValue(key, scope.hideOpened?.value(key, one) ?? one, 0n)).text : ''
  const action = value === null ? 'delete' : live === null ? 'create' : 'replace'
  const before = live?.value === null ? '(redacted)\n' : print(live?.value ?? null)
  return { title: printKey(key), action, before, after: print(value), input: 'objects' }
}
