import { commandTargetOf } from '../../contract'
import { badRequest } from '../../core/errors'
import { txnCommand, txnScriptCommand } from '../../format/clusterCommands'
import { credentialsNotice } from '../../format/credentialFiles'
import { approximateUndoWarning } from '../../format/pruned'
import { sh } from '../../format/shellQuote'
import { plural } from '../../format/units'
import type { ClusterRow } from '../../store/store'
import { comment } from './exportLines'
import { hasCredentials, type RollbackPlan, type RollbackWrite } from './plainRollback'

/** etcd's defaults for `--max-txn-ops` and `--max-request-bytes`. */
const limits = { operations: 128, bytes: 1.5 * 1024 * 1024 } as const
/** An upper bound on the protobuf framing that one write adds: one comparison and one operation. */
const overheadBytes = 64

/** Quotes like Go's `%q`, which etcdctl parses. The result is printable ASCII, so it survives any editor and locale. */
function quoted(bytes: Uint8Array): string {
  const escaped = Buffer.from(bytes)
    .toString('latin1')
    .replace(/[^ -~]|["\\]/g, (char) =>
      /["\\]/.test(char) ? `\\${char}` : `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`,
    )
  return `"${escaped}"`
}

const guardOf = ({ key, modRevision }: RollbackWrite) => `mod(${quoted(key)}) = "${modRevision}"\n`
const operationOf = ({ key, value }: RollbackWrite) =>
  value === null ? `del -- ${quoted(key)}\n` : `put -- ${quoted(key)} ${quoted(value)}\n`

/** Comparisons, operations on success and operations on failure, each ended by an empty line. */
const transaction = (guarded: readonly RollbackWrite[], written: readonly RollbackWrite[]) =>
  `${guarded.map(guardOf).join('')}\n${written.map(operationOf).join('')}\n\n`

export function batchesOf(writes: readonly RollbackWrite[]): RollbackWrite[][] {
  const batches: RollbackWrite[][] = []
  let bytes = 0
  for (const write of writes) {
    const writeBytes = 2 * write.key.length + (write.value?.length ?? 0) + overheadBytes
    const last = batches.at(-1)
    const fits = last !== undefined && last.length < limits.operations && bytes + writeBytes <= limits.bytes - 1024
    if (fits) last.push(write)
    else batches.push([write])
    bytes = (fits ? bytes : 0) + writeBytes
  }
  return batches
}

export function noteLines(
  { from, to, writes, leftOut, isApproximate }: RollbackPlan,
  heading: readonly string[],
): string[] {
  const deletions = writes.filter(({ value }) => value === null).length
  return [
    ...heading,
    `from epoch ${from.epoch}, revision ${from.revision} back to epoch ${to.epoch}, revision ${to.revision}`,
    ...(isApproximate ? [approximateUndoWarning] : []),
    ...writes.filter(({ isLeased }) => isLeased).map(({ key }) => `loses its lease: ${quoted(key)}`),
    ...leftOut.map(({ key, reason }) => `left out: ${quoted(key)}: ${reason}`),
    `keys restored ${writes.length - deletions}, deleted ${deletions}, left out ${leftOut.length}`,
  ]
}

const notes = (plan: RollbackPlan, heading: readonly string[]) =>
  [...(hasCredentials(plan) ? [credentialsNotice] : []), ...noteLines(plan, heading)].map(comment).join('')

/** Formats the input for `etcdctl txn`. The format has no comments, so the notes follow the part that etcdctl reads. */
export function txnFile(cluster: ClusterRow, plan: RollbackPlan, heading: readonly string[]): string {
  const batches = batchesOf(plan.writes)
  if (batches.length > 1) {
    const message = `The rollback of ${plan.writes.length} keys exceeds etcd's limit of 128 operations or 1.5 MiB in one transaction. Use the format txn-script, which runs ${batches.length} transactions.`
    throw badRequest('format', message)
  }
  const usage = `apply with: ${txnCommand(commandTargetOf(cluster), 'FILE')}   (it prints FAILURE and changes nothing if a key has changed since)`
  return transaction(plan.writes, plan.writes) + notes(plan, [...heading, usage])
}

/** Existing callers run the script without `--endpoints`, so it compares the cluster ID before it writes. */
function clusterCheck({ name, epochs, archivedMs }: ClusterRow): string {
  const id = epochs.at(-1)?.etcdClusterId
  // The keys of an archived cluster can only be restored to its successor.
  if (!id || archivedMs != null) return ''
  const refusal = `etcdctl reaches a cluster other than ${name}. Nothing was written.`
  return `  header=$(printf '\\n\\n\\n' | etcdctl "$@" txn -w fields) || exit
  echo "$header" | grep -Eqx '"ClusterID" : (${BigInt(`0x${id}`)}|${id})' || { ${sh`echo ${refusal}`} >&2; exit 1; }\n`
}

/** Formats a shell script of several transactions. They run from a function, so a truncated file runs nothing. */
export function txnScript(
  cluster: ClusterRow,
  plan: RollbackPlan,
  heading: readonly string[],
  action = 'Rolled back',
): string {
  const batches = batchesOf(plan.writes)
  const run = (failure: string, text: string) => `  txn '${failure}' "$@" <<'TXN'\n${text}TXN\n`
  const changed = 'A key has changed since the export.'
  return [
    '#!/bin/sh\n',
    notes(plan, [...heading, `apply with: ${txnScriptCommand(commandTargetOf(cluster), 'FILE')} [ETCDCTL FLAGS]`]),
    `txn() {
  failure=$1
  shift
  result=$(etcdctl "$@" txn -w simple) || exit
  case $result in SUCCESS*) ;; *) echo "$failure" >&2; exit 1 ;; esac
}
rollback() {
  case " $*" in *' --endpoints'*) unset ETCDCTL_ENDPOINTS ;; esac\n`,
    clusterCheck(cluster),
    ...batches.slice(1).map((batch) => run(`${changed} Nothing was written.`, transaction(batch, []))),
    ...batches.map((batch, at) =>
      run(`${changed} ${at} of ${batches.length} transactions were applied.`, transaction(batch, batch)),
    ),
    `  echo '${action} ${plural(plan.writes.length, 'key')}. Left out ${plan.leftOut.length}, which this file lists.'\n}\nrollback "$@"\n`,
  ].join('')
}
