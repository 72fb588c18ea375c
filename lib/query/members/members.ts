import type { AnswerOf, InputOf } from '../../contract'
import { clusterOf, type Scope } from '../../history/common/scope'
import { presentMembers } from '../../history/members/presentMembers'
import { readsInputs } from '../caveats/readsMembers'

/** Lists the members from the collector's latest snapshot. If the snapshot is stale, their health is unknown. */
export async function members(scope: Scope, input: InputOf<'members'>): Promise<AnswerOf<'members'>> {
  const row = await clusterOf(scope, input.cluster)
  await readsInputs(scope, row, ['members'])
  return { items: (await presentMembers(scope, row)).members, nextCursor: null }
}
