import type { InputOf, ResponseOf } from '../../contract'
import { asShown } from '../../core/cluster/memberName'
import { timeOf, timeOrNull } from '../../core/time/instant'
import { logSourceState } from '../../history/common/logSourceState'
import { clusterOf, type Scope } from '../../history/common/scope'
import { knownMembers } from '../../logs/knownMembers'
import { isCalled, ownersOf } from '../../members/logOwners'

export async function logSources(scope: Scope, input: InputOf<'logSources'>): Promise<ResponseOf<'logSources'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const rows = await scope.reader.logSources(cluster)
  const members = ownersOf(asShown(knownMembers(cluster)).map(({ id, name }) => ({ memberId: id, name })))
  return {
    items: rows.map((row) => {
      const { lastLineMs, updatedMs, ...source } = row
      return {
        ...source,
        isUnknownMember:
          members.length > 0 && source.member !== '' && !members.some((one) => isCalled(one, source.member)),
        state: logSourceState(row, scope.nowMs),
        lastLineAt: timeOrNull(lastLineMs),
        updatedAt: timeOf(updatedMs),
      }
    }),
    membersWithoutSource: members
      .flatMap((one) => (rows.some(({ member }) => isCalled(one, member)) ? [] : one.name))
      .sort(),
  }
}
