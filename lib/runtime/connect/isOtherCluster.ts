import { existsSync } from 'node:fs'
import type { PluginContext } from '../../apiserver'
import { hasHistoryOf as apiServerHasHistoryOf } from '../../collector/apiserver/hasHistoryOf'
import { hasHistoryOf as memberHasHistoryOf } from '../../collector/etcd/hasHistoryOf'
import { type ClusterSettings, sourceOf } from '../../config/settings'
import { systemClock as clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { linearizableRead, mostSpecific, withMember } from '../../etcd'
import { type ClusterRef, type Cursor, openWriter, type StoreWriter } from '../../store'
import { identifyApiServer } from './identifyApiServer'

interface Recorded {
  readonly writer: StoreWriter
  readonly cluster: ClusterRef
  readonly settings: ClusterSettings
}

/** Whether the name of a connection has a history that the connected cluster does not continue. */
export async function isOtherCluster(
  settings: ClusterSettings,
  databaseUrl: string,
  terminal: PluginContext['terminal'],
): Promise<boolean> {
  if (databaseUrl.startsWith('file:') && !existsSync(databaseUrl.slice('file:'.length))) return false
  const writer = await openWriter({ databaseUrl, clock })
  try {
    const { cluster } = (await writer.uiPolicies()).find((one) => one.cluster.name === settings.name) ?? {}
    const cursor = cluster && (await writer.cursors(cluster)).findLast(({ revision }) => revision > 0n)
    if (cluster === undefined || cursor === undefined) return false
    const recorded = { writer, cluster, settings }
    const { kubernetes } = settings
    if (!kubernetes || sourceOf(settings) !== 'apiserver') return !(await anyMemberContinues(recorded, cursor))
    const { inventory, clusterId, context } = await identifyApiServer(settings, kubernetes, terminal)
    return !(await apiServerHasHistoryOf(recorded, { ...inventory, clusterId }, cursor, context))
  } finally {
    await writer.close()
  }
}

/** The collector stays with the recorded cluster for as long as one of the endpoints leads to it. */
async function anyMemberContinues(recorded: Recorded, cursor: Cursor): Promise<boolean> {
  const { settings } = recorded
  const answers = await Promise.all(
    settings.endpoints.map((endpoint) =>
      withMember(endpoint, settings, clock, async (member) =>
        memberHasHistoryOf(member, await linearizableRead(member), cursor, recorded),
      ).catch((error: unknown) => {
        if (error instanceof AppError) return error
        throw error
      }),
    ),
  )
  if (answers.every((one) => one instanceof AppError)) throw mostSpecific(answers)
  return answers.includes(true)
}
