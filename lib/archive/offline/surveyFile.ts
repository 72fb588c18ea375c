import { stat } from 'node:fs/promises'
import { SkippedRecords } from '../../core/parse/skippedRecords'
import { createLogParser, maxLogLineLength } from '../../logs/parse/logParser'
import { isStartError, rejectedConfiguration } from '../../logs/parse/startErrors'
import type { Line } from '../../members/observations'
import { readLine, stateKinds } from '../../members/readLine'
import { auditSteps } from '../auditSteps'
import { badFile } from '../badFile'
import { logsIn } from '../combinedLogs'
import type { MetricReadOptions } from '../metrics/importedSeries'
import { textChunks, textLines } from '../textLines'
import { configFacts } from './configFacts'
import { etcdctlFacts } from './etcdctlOutput'
import type { InputContext, InputFile } from './inputFiles'
import { LoggedStart } from './loggedStart'
import { LoggedIdentities, placeOf } from './logIdentity'
import type { MemberFacts } from './memberFacts'
import { metricFacts } from './metricFacts'

interface Options extends Pick<MetricReadOptions, 'match'>, Pick<InputContext, 'signal' | 'progress'> {
  readonly nowMs: number
  readonly timeZone: string | undefined
}

/** Each batch is committed separately, and small commits take most of the time of an import. */
const bytesPerBatch = 750_000

/** Yields the lines of a log, and reports how much of it has been read. */
export async function* logLinesOf(
  file: InputFile,
  { signal, progress }: Pick<Options, 'signal' | 'progress'>,
  verb: string,
  onSkipped = () => {},
) {
  const { size } = await stat(file.path)
  let [read, reported] = [0, 0]
  let batch: string[] = []
  for await (const lines of textLines(file.path, signal, { skip: { longerThan: maxLogLineLength, onSkipped } })) {
    for (const line of lines) read += line.length + 1
    batch = batch.concat(lines)
    if (read - reported < bytesPerBatch) continue
    yield batch
    ;[batch, reported] = [[], read]
    progress(`${verb} ${file.name}: ${Math.min(100, Math.floor((read * 100) / size))}%`)
  }
  yield batch
}

/** The API server's events, also within a cloud's export, and the rows of Azure and Google Cloud. */
const isAuditLog = (head: string) =>
  (head.includes('audit.k8s.io/') && /"auditID\\*"/.test(head)) || /"AuditId" ?:|"serviceName" ?: ?"k8s\.io"/.test(head)

/** Identifies a file by its content, and reads what it says about members. */
export async function surveyFile(file: InputFile, options: Options) {
  let head = ''
  for await (const chunk of textChunks(file.path, options.signal)) {
    head += chunk
    if (head.length > maxLogLineLength) break
  }
  if (/^(# (TYPE|HELP) |(etcd|go|grpc|process)_\w+[{ ][\w"])|^\s+etcd_\w+\{\w+="|"__name__"|^\{__name__=/m.test(head))
    return { file, kind: 'metrics', ...(await metricFacts(file, options.match, options.signal)) } as const
  const skipped = new SkippedRecords()
  // A log comes first, because a container's start script can print etcdctl's output into it.
  const logged = await logFacts(file, options, skipped)
  if (logged.length > 0) return { file, kind: 'log', members: logged, skipped } as const
  if (isAuditLog(head)) throw badFile(`It is a Kubernetes audit log, which this command does not read. ${auditSteps}`)
  const configured = configFacts(head)
  const members = configured ?? etcdctlFacts(head)
  if (members === null)
    throw badFile(skipped.after('It has no etcd log lines with times, metrics, configuration or etcdctl output.'))
  if (configured === null) return { file, kind: 'etcdctl', members, skipped: new SkippedRecords() } as const
  const { hint } = placeOf(file.name.replace(/(\.conf)?\.(ya?ml|conf|env)$/, ''))
  return {
    file,
    kind: 'config',
    members: members.map((one) => ({ ...one, hint })),
    skipped: new SkippedRecords(),
  } as const
}

/** A dump of all namespaces can also have the logs of an application's own etcd. */
const controlPlanePod = /^(kube-system|openshift-etcd)\/[^/]+$/

/** `skipped` counts the lines of a file that gives no facts, and the logs that are left out. */
async function logFacts(
  file: InputFile,
  options: Options,
  skipped: SkippedRecords,
  origin?: string,
): Promise<MemberFacts[]> {
  const parser = createLogParser({ member: '', timeZone: options.timeZone, origin, isSurvey: true })
  const log = { origin, events: [] as Line[], clusterIds: new Set<string>() }
  const facts: MemberFacts & { ids: string[] } = { ids: [], log }
  const [names, peers, identities] = [new Set<string>(), new Set<string>(), new LoggedIdentities()]
  let [isEtcd, lastMs] = [false, 0]
  const start = new LoggedStart()
  for await (const lines of logLinesOf(file, options, 'Reading')) {
    for (const line of lines) {
      const [entry] = parser.parse([line], options.nowMs).entries
      if (entry === undefined || (entry.fields.isTimeEstimated && entry.atMs === options.nowMs)) continue
      const { kind, message, fields } = entry
      // The Raft lines of etcd 3.4 have whole seconds, which would sort them before earlier lines.
      const atMs = entry.atMs === lastMs - (lastMs % 1_000) ? lastMs : entry.atMs
      lastMs = atMs
      start.take(message, line)
      if (kind === 'starting') {
        if (fields.details?.['member-initialized'] === 'false') facts.createdMs ??= atMs
        facts.start = start.finish(fields.version)
        facts.startError = null
      }
      if (isStartError(message)) facts.startError = fields.error ?? message
      identities.take(entry, line)
      if (fields.peer && /^peer-(?!removed)/.test(kind)) peers.add(fields.peer)
      if (fields.name) names.add(fields.name)
      if (fields.version) facts.version = fields.version
      if (fields.memberId && fields.memberId !== '0' && !facts.ids.includes(fields.memberId))
        facts.ids.push(fields.memberId)
      const clusterId = fields.details?.['cluster-id']
      if (clusterId && clusterId !== '0') log.clusterIds.add(clusterId)
      isEtcd ||= !['other', 'fatal', 'panic'].includes(kind) || fields.memberId !== undefined
      // A start that fails this early logs nothing else that is typical of etcd.
      isEtcd ||= rejectedConfiguration.test(message)
      facts.atMs = Math.max(atMs, facts.atMs ?? 0)
      if (stateKinds.includes(kind)) log.events.push(readLine({ ...entry, atMs }))
      else if (Math.abs(atMs - (log.events.at(-1)?.atMs ?? 0)) >= 1_000) log.events.push({ atMs, kind: 'other' })
    }
  }
  const advice = parser.advice()
  if (!isEtcd && advice !== null) throw badFile(advice)
  if (!isEtcd && origin === undefined) skipped.addAll(parser.skipped)
  if (!isEtcd) return []
  const logs = origin === undefined ? logsIn(parser) : []
  if (logs.length > 0) {
    const own = logs.some((one) => controlPlanePod.test(one)) ? logs.filter((one) => controlPlanePod.test(one)) : logs
    skipped.add('log', "of Pods outside the control plane's namespace", logs.length - own.length)
    return (await Promise.all(own.map((one) => logFacts(file, options, skipped, one)))).flat()
  }
  // One member has several IDs if it was replaced, but then it logs its name as it starts.
  if ((names.size || facts.ids.length) > 1)
    throw badFile('It mixes the lines of several members. Save one file per member.')
  const { path, pod, hint } = placeOf(file.name)
  // The name of the file says more about a single log than the host does, because the user chooses it.
  const [prefix] =
    origin === undefined ? [...parser.origins].flatMap(([name, kind]) => (kind === 'host' ? [] : name)) : [origin]
  const inner = placeOf(prefix ?? '')
  const fromMs = log.events.reduce((first, { atMs }) => Math.min(first, atMs), lastMs)
  const stream = { path: `${path} ${inner.path}`, fromMs, toMs: facts.atMs ?? fromMs, peers: [...peers] }
  // An origin without a file's suffix names a Pod, container or host.
  const innerPod = inner.path === origin ? inner.hint : (inner.pod ?? pod)
  const place = prefix === undefined ? { pod, hint } : { pod: innerPod, hint: inner.hint }
  const { own } = identities
  return [{ ...facts, ...own, ...place, stream, name: [...names][0] ?? own.name }, ...identities.peers.values()]
}
