import type { InputOf, ResponseOf } from '../../contract'
import type { LogSource } from '../../contract/clusters/etcdLog'
import { logSourceHeartbeatMs } from '../../contract/clusters/logKinds'
import { timeOf, timeOrNull } from '../../core/time/instant'
import { knownMembers } from '../../logs/knownMembers'
import type { LogSourceRow } from '../../store'
import { clusterOf, type Scope } from '../common/scope'

export async function logSources(scope: Scope, input: InputOf<'logSources'>): Promise<ResponseOf<'logSources'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const rows = await scope.reader.logSources(cluster)
  const names = knownMembers(cluster).map(({ name }) => name)
  return {
    items: rows.map((row) => {
      const { lastLineMs, updatedMs, ...source } = row
      return {
        ...source,
        isUnknownMember: names.length > 0 && source.member !== '' && !names.includes(source.member),
        state: logSourceState(row, scope.nowMs),
        lastLineAt: timeOrNull(lastLineMs),
        updatedAt: timeOf(updatedMs),
      }
    }),
    membersWithoutSource: names.filter((name) => name !== '' && !rows.some(({ member }) => member === name)).sort(),
  }
}

export function logSourceState({ type, error, updatedMs }: LogSourceRow, nowMs: number): LogSource['state'] {
  if (type === 'push' || type === 'import') return 'received'
  if (nowMs - updatedMs > 2.5 * logSourceHeartbeatMs) return 'stopped'
  return error === null ? 'reading' : 'failing'
}
