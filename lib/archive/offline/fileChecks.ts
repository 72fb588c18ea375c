import { type Scrape, scrapedClusterFacts, scrapedFacts, seriesIn } from '../../collector/survey/scrapedFacts'
import type { CheckResult, DoctorReport } from '../../contract'
import { listText } from '../../core/text/listText'
import { type Facts, type MemberFacts, withoutUnknown } from '../../doctor/facts'
import { runChecks } from '../../doctor/runChecks'
import { takenAt } from './lastScrape'
import type { combineFacts } from './memberFacts'

/** Runs the checks of `doctor` on what the files show. */

type Joined = ReturnType<typeof combineFacts>

/** Adds what the imported metrics and logs show about each member, and keeps their order. */
type Measure = (members: readonly MemberFacts[]) => Promise<MemberFacts[]>

const gravity: Record<CheckResult['status'], number> = { failed: 2, warning: 1, unknown: 0, passed: 0 }

/** `others` belong to no known member. They can be endpoints, alarms, metrics or configurations. */
export async function fileChecks(members: Joined, others: Joined, nowMs: number, todayMs: number, measure: Measure) {
  async function check(facts: Facts): Promise<DoctorReport> {
    const measured = await measure(facts.members)
    const known = facts.members.map((one, at) => ({ ...one, ...withoutUnknown(measured[at] ?? {}) }))
    return runChecks({ ...facts, members: known }, todayMs)
  }
  const unmatched = others.filter(({ scrape, config, startError }) => scrape ?? config ?? startError)
  const report = await check(fileFacts(members, others, nowMs))
  if (unmatched.length === 0) return report
  // A slow disk or an unsafe flag is a finding whoever has it. But its file may repeat a member, so it is never counted.
  const rest = others.filter((one) => !unmatched.includes(one))
  const wider = await check({ ...fileFacts([...members, ...unmatched], rest, nowMs), isComplete: false })
  if (members.length === 0) {
    // Configurations do not show who the members are, so they pass no check of them.
    const isUnfounded = ({ topic, status }: CheckResult) => topic === 'Members' && status === 'passed'
    return { ...wider, items: wider.items.filter((one) => !isUnfounded(one)) }
  }
  const gravityIn = ({ items }: DoctorReport, id: string) =>
    gravity[items.find((one) => one.id === id)?.status ?? 'passed']
  const found = wider.items.filter(({ id, status }) => gravity[status] >= Math.max(1, gravityIn(report, id)))
  const items = [...found, ...report.items.filter(({ id }) => !found.some((one) => one.id === id))]
  return { ...report, items: items.sort((a, b) => gravity[b.status] - gravity[a.status]) }
}

function fileFacts(all: Joined, others: Joined, nowMs: number): Facts {
  const current = all.filter(({ isRemoved }) => !isRemoved)
  const configuration = all
    .flatMap(({ events }) => events.filter(({ voters }) => voters !== undefined))
    .reduce<Joined[number]['events'][number] | undefined>(
      (last, one) => (last && last.atMs > one.atMs ? last : one),
      undefined,
    )
  const { voters = [], learners = [] } = configuration ?? {}
  const members = current.map((one): MemberFacts => {
    const { name, ids, clientUrls, peerUrls = [], version, dbSizeBytes, quotaBytes, config, problem } = one
    const id = ids.at(-1)
    const scraped = one.sources.flatMap(({ scrape }) =>
      scrape ? withoutUnknown(scrapedFacts(takenAt(scrape, nowMs))) : [],
    )
    return {
      ...scraped.reduce((known, newer) => Object.assign(known, newer), {}),
      ...settingsOf(one),
      startError: one.startError ?? undefined,
      mistypedKeys: one.mistypedKeys,
      id,
      name,
      clientUrls: [...new Set(clientUrls)],
      peerUrls,
      // A file does not show who leads or is healthy now, so no step may rely on that.
      isLeader: undefined,
      isHealthy: undefined,
      isLearner: one.isLearner ?? learners.includes(id ?? ''),
      isUnstarted: problem.includes('has not started'),
      problem: problem || undefined,
      version,
      dbSizeBytes,
      quotaBytes: quotaBytes ?? config?.quotaBytes,
    }
  })
  const logged = [...voters, ...learners]
  const matchesLog = logged.length === members.length && members.every(({ id = '' }) => logged.includes(id))
  const ignored = current.filter(({ isIgnored }) => isIgnored).map(({ name }) => name)
  // A member list can name the members of another cluster, and then says nothing about who votes together.
  const isOneCluster = ignored.length === 0 && new Set(current.flatMap(({ clusterId }) => clusterId ?? [])).size <= 1
  const scrapes = current.flatMap(({ scrape }) => (scrape ? [takenAt(scrape, nowMs)] : []))
  return {
    nowMs,
    origin: 'files',
    members,
    problems: [
      ...others.flatMap(({ name, problem }) => (problem ? `${name} ${problem}.` : [])),
      ...(ignored.length > 0 ? [`A peer with another cluster ID ignored the requests of ${listText(ignored)}.`] : []),
    ],
    alarms: current.flatMap(({ alarms = [] }) => alarms),
    notes: [],
    isComplete: isOneCluster && (matchesLog || current.every(({ isListed }) => isListed)),
    ...clusterFactsOf(scrapes, members.filter(({ isUnstarted }) => !isUnstarted).length),
  }
}

/** The log shows what runs, so it takes precedence. The saved configuration is what the next start will use. */
function settingsOf({ start = {}, config, version }: Joined[number]): Partial<MemberFacts> {
  const saved = config?.settingsAt(version) ?? {}
  const union = (a?: readonly string[], b?: readonly string[]) => (a ?? b) && [...new Set([...(a ?? []), ...(b ?? [])])]
  return {
    settings: { ...saved.settings, ...start.settings },
    savedSettings: saved.settings,
    flags: union(start.flags, saved.flags),
    variables: union(start.variables, saved.variables),
    keys: saved.keys,
  }
}

/** A file can be an excerpt, so a series that it lacks is unknown. In a live scrape, that would mean "never". */
function clusterFactsOf(scrapes: readonly Scrape[], memberCount: number): Pick<Facts, 'compaction' | 'snapshots'> {
  const having = (name: Parameters<typeof seriesIn>[1], from = scrapes) =>
    from.filter((one) => seriesIn(one, name).length > 0)
  const revisions = having('compactRevision')
  const { compaction } = scrapedClusterFacts(revisions, false)
  const calls = having('start').filter((one) =>
    seriesIn(one, 'calls').some(({ labels }) => labels.grpc_method === 'Snapshot' && labels.grpc_code === 'OK'),
  )
  const isTimed = having('compacted', revisions).length > 0
  return {
    compaction: compaction && { ...compaction, idleSinceMs: isTimed ? compaction.idleSinceMs : undefined },
    snapshots: scrapedClusterFacts(calls, calls.length === memberCount).snapshots,
  }
}
