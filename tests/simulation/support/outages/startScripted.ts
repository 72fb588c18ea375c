import { openClusterView } from '@/lib/alerts'
import { builtInRules } from '@/lib/alerts/builtin'
import { runAlertEngine } from '@/lib/alerts/engine'
import { topicOf } from '@/lib/alerts/rules/topicOf'
import { snapshotOf } from '@/lib/collector/clusterCollector'
import { createCollectorStatus } from '@/lib/collector/collectorStatus'
import { Confirmations } from '@/lib/collector/confirmations'
import { Membership } from '@/lib/collector/etcd/membership'
import { maxEvidenceAgeMs } from '@/lib/collector/evidenceAge'
import { createFreshnessEvidence } from '@/lib/collector/freshnessEvidence'
import { MemberSight } from '@/lib/collector/memberSight'
import { startMembers } from '@/lib/collector/members'
import { HeadTimeline } from '@/lib/collector/recording/headTimeline'
import { RenewalTracker } from '@/lib/collector/recording/renewalTracker'
import { WriteSilence } from '@/lib/collector/recording/writeSilence'
import type { Settings } from '@/lib/config/settings'
import { systemClock as clock } from '@/lib/core/clock'
import { every } from '@/lib/core/time/scheduler'
import { runRecorders } from '@/lib/history/analysis/runRecorders'
import { prepareNotifier } from '@/lib/runtime/prepareNotifier'
import { openAlertStore, openBlockStore, openIncidentStore, openNotifyStore, openReader, openWriter } from '@/lib/store'
import type { ScriptedMembers } from './scriptedMembers'

/** Runs the member watch, incidents, rules and notifier on scripted members. No keys are recorded. */

const rulesAboutEtcd = builtInRules.filter(
  ({ name, measure }) => name.startsWith('etcd') && !['keys', 'recording'].includes(topicOf(measure)),
)
const unloaded = { slowdown: () => 1, pollSlowdown: () => 1, intervalFactor: () => 1 }

export async function startScripted(settings: Settings, scripted: ScriptedMembers, failures: string[]) {
  const options = { databaseUrl: settings.databaseUrl, clock }
  const log = (message: string, level = 'info') => void (level !== 'info' && failures.push(message))
  const stores = {
    writer: await openWriter(options),
    reader: await openReader(options),
    alerts: await openAlertStore(options),
    outbox: await openNotifyStore(options),
    incidents: await openIncidentStore(options),
    blocks: await openBlockStore(options),
  }
  const { reader } = stores
  const abort = new AbortController()
  const shared = { reader, clock, log, signal: abort.signal }
  const cluster = await stores.writer.ensureCluster('prod', 'etcd')
  const collecting = collect({ ...shared, cluster, writer: stores.writer, settings: settings.clusters[0] }, scripted)
  const configured = {
    clusters: ['prod'],
    rules: settings.alerts.rules.map(({ rule }) => rule),
    intervalMs: settings.alerts.intervalMs,
  }
  const engine = runAlertEngine({
    ...shared,
    store: stores.alerts,
    owner: 'outages',
    builtins: rulesAboutEtcd,
    settings: () => configured,
    openView: (one) => openClusterView(reader, one),
    runAsCoordinator: prepareNotifier({ ...shared, settings, writer: stores.outbox }).run,
    runWithLeases: (share) => runRecorders({ ...share, ...shared, store: stores.incidents, index: stores }),
  })
  return {
    async stop() {
      abort.abort()
      await Promise.all([engine, collecting])
      for (const store of Object.values(stores)) await store.close()
    },
  }
}

/** Writes the status document as `clusterCollector.ts` does, with a watch that is open while there is a leader. */
async function collect(context, transport: ScriptedMembers) {
  const { settings, cluster, writer, signal } = context
  const nowMs = () => clock.nowMs()
  const stored = (await writer.snapshotDocument(cluster)) ?? undefined
  const membership = new Membership(settings.endpoints, stored)
  membership.follow('c1')
  const status = createCollectorStatus(nowMs, () => {})
  const heads = new HeadTimeline(clock)
  const onHead = (revision: bigint, fromMs: number) =>
    heads.note({ revision, fromMs, toMs: nowMs(), intervalMs: 1_000 })
  const members = startMembers({ ...context, membership, transport, slot: cluster.id, onHead, onView() {} })
  const freshness = createFreshnessEvidence({
    confirmations: new Confirmations(nowMs, (part) => maxEvidenceAgeMs(part, settings, unloaded), stored),
    heads,
    renewals: new RenewalTracker([]),
    commitIntervalMs: 500,
    silence: new WriteSilence([], stored),
    sight: new MemberSight(stored?.lostSight, nowMs()),
    lostInPrometheus: () => null,
    status,
    members,
    clock,
  })
  let written = ''
  function write() {
    const own = snapshotOf(members.view(), status, members.headRevision())
    const document = { ...freshness.toStored(), ...own, membership: membership.toStored(), labels: {} }
    const signature = JSON.stringify([own.state, own.alarms, own.members.map(({ healthy }) => healthy)])
    const shouldNotify = signature !== written
    written = signature
    return writer.writeStatusDocument(cluster, { state: document.state, document, atMs: nowMs(), shouldNotify })
  }
  await every(clock, 2_000, signal, async () => {
    if (transport.hasLeader) status.reached(transport.revision, transport.revision)
    status.connection({ state: transport.hasLeader ? 'open' : 'lost', endpoint: settings.endpoints[0], error: null })
    await Promise.all([write(), members.extendStates()])
  })
  await members.stop()
  status.stopped()
  await write()
}
