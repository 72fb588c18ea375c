import type { Clock } from '@/lib/core/clock'
import type { OperatorWriter } from '../interfaces/operator'
import type { RetentionOperator } from '../interfaces/retention'
import { createAccessOperator } from './accessOperator'
import { createAlertOperator } from './alertOperator'
import { createMetadataClient, type Models } from './client'
import { createClusterOperator } from './clusterOperator'
import { createIncidentOperator } from './incidentOperator'
import { type LoggedChanges, loggedChanges } from './loggedChanges'
import { createNotifyOperator } from './notifyOperator'

export async function openOperatorWriter(options: { databaseUrl: string; clock: Clock }): Promise<OperatorWriter> {
  const client = createMetadataClient(options.databaseUrl)
  function as(by: string | null): OperatorWriter {
    const changes = loggedChanges(client, options.clock, by)
    return {
      ...createAccessOperator(changes),
      ...createAlertOperator(changes),
      ...createClusterOperator(changes),
      ...createIncidentOperator(changes),
      ...createNotifyOperator(changes),
      ...createRetentionOperator(changes),
      as,
      close: client.close,
    }
  }
  return as(null)
}

function createRetentionOperator({ change }: LoggedChanges): RetentionOperator {
  return {
    setRetentionPolicy({ id: clusterId, name }, policy, setMs) {
      const describe = async (db: Models) => {
        const row = await db.retentionPolicy.findUnique({ where: { clusterId } })
        return row && { name, ...JSON.parse(row.policy) }
      }
      return change({ kind: 'retention', describe }, async (db, announce) => {
        const data = { clusterId, policy: JSON.stringify(policy), setMs }
        await db.retentionPolicy.upsert({ where: { clusterId }, update: data, create: data })
        await db.cluster.update({ where: { id: clusterId }, data: { undecidedClasses: null } })
        announce('state', clusterId)
      })
    },
  }
}
