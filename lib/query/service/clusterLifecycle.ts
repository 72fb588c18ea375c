import { demoClusterName } from '../../config/clusters/demoCluster'
import type { InputOf, ResponseOf } from '../../contract'
import { badRequest } from '../../core/errors'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import { clusterOf } from '../../history/common/scope'
import type { ClusterRow } from '../../store'
import type { WriteScope } from '../common/writeScope'

/** Connects, renames, archives and deletes a cluster (ADR 0029). */

const isConfigured = ({ configured }: WriteScope, name: string) => configured?.clusters.includes(name) ?? false
const isArchived = ({ nowMs }: WriteScope, row: ClusterRow) => snapshotOf(row, nowMs)?.document.state === 'archived'

function checkNotConfigured(scope: WriteScope, { name }: ClusterRow): void {
  if (!isConfigured(scope, name)) return
  throw badRequest(
    'cluster',
    `Cluster "${name}" is still configured. Remove it from the configuration first, or run etcdscope disconnect.`,
  )
}

export async function renameCluster(
  scope: WriteScope,
  { cluster, body: { name } }: InputOf<'renameCluster'>,
): Promise<ResponseOf<'renameCluster'>> {
  const row = await clusterOf(scope, cluster)
  if (name === row.name) throw badRequest('name', `The cluster is already named "${name}".`)
  if (name === demoClusterName && !row.demo) throw badRequest('name', `The name ${name} is reserved for the demo.`)
  if (row.demo && isConfigured(scope, row.name)) throw badRequest('cluster', 'The running demo cannot be renamed.')
  const isSaved = scope.connector?.connectionOf(row.name).origin === 'saved'
  const context = { isArchived: isArchived(scope, row), isSaved, groups: scope.configured?.groups ?? [] }
  const rename = () => scope.operator.renameCluster(row, name, context)
  return {
    name,
    notes: await (isSaved && scope.connector ? scope.connector.replace(row.name, name, rename) : rename()),
  }
}

export async function clusterConnection(
  scope: WriteScope,
  { cluster }: InputOf<'clusterConnection'>,
): Promise<ResponseOf<'clusterConnection'>> {
  const { name } = await clusterOf(scope, cluster)
  return (
    scope.connector?.connectionOf(name) ?? {
      origin: isConfigured(scope, name) ? 'environment' : 'none',
      file: null,
      editable: null,
    }
  )
}

export async function disconnectCluster(
  scope: WriteScope,
  { cluster }: InputOf<'disconnectCluster'>,
): Promise<ResponseOf<'disconnectCluster'>> {
  const row = await clusterOf(scope, cluster)
  if (scope.connector === undefined) throw badRequest('cluster', 'This process cannot disconnect clusters.')
  await scope.connector.replace(row.name, null, () => scope.operator.recordConnection(row, 'disconnected'))
  return { name: row.name, notes: [] }
}

export async function archiveCluster(
  scope: WriteScope,
  { cluster }: InputOf<'archiveCluster'>,
): Promise<ResponseOf<'archiveCluster'>> {
  const row = await clusterOf(scope, cluster)
  if (isArchived(scope, row)) return { name: row.name, notes: [] }
  checkNotConfigured(scope, row)
  return { name: row.name, notes: await scope.operator.archiveCluster(row) }
}

export async function deleteCluster(
  scope: WriteScope,
  { cluster, confirm }: InputOf<'deleteCluster'>,
): Promise<ResponseOf<'deleteCluster'>> {
  const row = await clusterOf(scope, cluster)
  if (confirm.trim() !== row.name)
    throw badRequest('confirm', `confirm must be "${row.name}". Deleting cannot be undone.`)
  checkNotConfigured(scope, row)
  return { name: row.name, notes: await scope.operator.deleteCluster(row) }
}

export async function kubeContexts({ connector }: WriteScope): Promise<ResponseOf<'kubeContexts'>> {
  return connector?.contexts() ?? { items: [], problem: null }
}

export async function connect(
  { connector, reader, operator }: WriteScope,
  { body }: InputOf<'connect'>,
): Promise<ResponseOf<'connect'>> {
  if (connector === undefined) throw badRequest('context', 'This process cannot connect clusters.')
  const result = await connector.connect(body)
  const row = result.snippet === null ? await reader.cluster(result.name) : null
  if (row) await operator.recordConnection(row, body.replace ? 'changed the connection' : 'connected')
  return result
}
