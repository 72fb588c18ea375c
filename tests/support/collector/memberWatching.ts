import { type MembersView, type MemberWatch, startMembers } from '../../../lib/collector/members'
import type { ClusterSettings } from '../../../lib/config/settings'
import type { Member } from '../../../lib/contract'
import { systemClock } from '../../../lib/core/clock'
import type { EtcdCluster } from '../etcd/etcdServer'
import { createFakeWriter, type FakeWriter } from '../fakes/fakeWriter'
import { untilValue } from '../until'

/** Member polling on a real cluster, with an in-memory writer. */
export interface MemberWatching {
  readonly watch: MemberWatch
  readonly writer: FakeWriter
  readonly views: MembersView[]
  readonly logs: string[]
  view(): MembersView
  member(name: string): Member
  /** Waits until every member is healthy and there is a leader. */
  settled(): Promise<void>
}

export function watchMembers(
  cluster: EtcdCluster,
  overrides: Partial<ClusterSettings> = {},
  writer: FakeWriter = createFakeWriter(),
): MemberWatching {
  const views: MembersView[] = []
  const logs: string[] = []
  const settings: ClusterSettings = {
    name: 'test',
    endpoints: cluster.endpoints,
    tls: null,
    auth: null,
    metricsUrls: [],
    statusIntervalMs: 500,
    metricsIntervalMs: 1_000,
    hashIntervalMs: 1_500,
    kubernetesPrefixes: [],
    demo: false,
    ...overrides,
  }
  const watch = startMembers({
    settings,
    cluster: { id: 1, name: 'test' },
    writer,
    clock: systemClock,
    log: (message) => logs.push(message),
    onView: (view) => views.push(view),
  })
  const view = () => {
    const now = watch.view()
    if (now === null) throw new Error(`No poll has completed. Log: ${logs.join(' | ') || 'nothing'}`)
    return now
  }
  const member = (name: string) => {
    const found = view().members.find((m) => m.name === name)
    if (found === undefined) throw new Error(`No member ${name} in ${view().members.map((m) => m.name)}`)
    return found
  }
  const settled = async () => {
    await untilValue(
      'a leader and all members healthy',
      () => watch.view(),
      (now) => now !== null && now.leader !== null && now.healthy === true && now.members.every((m) => m.healthy),
    )
  }
  return { watch, writer, views, logs, view, member, settled }
}
