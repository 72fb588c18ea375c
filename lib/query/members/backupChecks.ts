import type { BackupCheck, InputOf, ResponseOf } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { timeOf } from '../../core/time/instant'
import type { ClusterRef, StoreReader } from '../../store'
import { clusterOf, type Scope, type WriteScope } from '../common/scope'

/** The verdicts that jobs report with `etcdscope check-backup` (ADR 0060). */

/** Good and failed checks are read separately, so that many failures cannot hide the last good backup. Newest first. */
export async function backupChecksUntil(reader: StoreReader, cluster: ClusterRef, toMs: number, limit: number) {
  const read = (kind: 'good backup' | 'failed backup') =>
    reader.analysisResults(cluster, kind, { fromMs: 0, toMs }, limit)
  return [...(await read('failed backup')), ...(await read('good backup'))]
    .sort((a, b) => b.atMs - a.atMs)
    .flatMap((one): BackupCheck[] => (one.kind === 'good backup' || one.kind === 'failed backup' ? [one.document] : []))
}

export async function backups(scope: Scope, input: { readonly cluster: string }): Promise<ResponseOf<'backups'>> {
  const checks = await backupChecksUntil(
    scope.reader,
    await clusterOf(scope, input.cluster),
    Number.MAX_SAFE_INTEGER,
    100,
  )
  return { last: checks[0] ?? null, lastGood: lastGoodOf(checks) }
}

/** Checking an old file again must not make it the last good backup. */
export function lastGoodOf(checks: readonly BackupCheck[]): BackupCheck | null {
  const [lastGood = null] = checks
    .filter(({ verdict }) => verdict === 'good')
    .sort((a, b) => Number(b.epoch) - Number(a.epoch) || Number(BigInt(b.revision ?? 0) - BigInt(a.revision ?? 0)))
  return lastGood
}

export async function reportBackup(scope: WriteScope, { body, ...input }: InputOf<'reportBackup'>) {
  const cluster = await clusterOf(scope, input.cluster)
  if (scope.reports === undefined) throw new AppError('UNSUPPORTED', 'This instance does not accept reports.')
  if (body.verdict === 'good' && (body.revision === null || !cluster.epochs.some(({ epoch }) => epoch === body.epoch)))
    throw badRequest('epoch', 'A good backup must have a revision and a recorded epoch.')
  await scope.reports.saveBackupCheck(cluster, { ...body, at: timeOf(scope.nowMs), by: scope.caller.name })
  return { done: true } as const
}
