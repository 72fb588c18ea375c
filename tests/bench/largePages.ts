/** The read side of the `large` benchmark: the requests of every page, `/metrics`, Compare and alert evaluation. */
import type { Etcd3 } from 'etcd3'
import { builtInRules } from '../../lib/alerts/builtin'
import { openClusterView } from '../../lib/alerts/evaluation/clusterView'
import { evaluateRule, prepareRule } from '../../lib/alerts/evaluation/preparedRule'
import type { RuleState } from '../../lib/alerts/evaluation/ruleState'
import { median } from '../../lib/core/median'
import { openReader } from '../../lib/store'
import { readRecordedLists } from '../support/history/recordedHistory'
import { applicationOf } from './largeCluster'
import { report } from './measure'

const podsPerNode = 100
const changedApplications = 300
const pendingPod = '/registry/pods/team-0/too-large'
const cluster = 'clusters/default'

/** Adds Nodes, changes some applications twice, and adds a Pod that no Node has room for. */
export async function changeLargeCluster(client: Etcd3, pods: number): Promise<void> {
  const [node] = readRecordedLists()['/api/v1/nodes'].items
  const nodes = Array.from({ length: pods / podsPerNode }, (_, index) => {
    const metadata = { ...node.metadata, name: `node-${index}`, uid: `node-${index}`, resourceVersion: undefined }
    return [`/registry/minions/${metadata.name}`, JSON.stringify({ ...node, kind: 'Node', apiVersion: 'v1', metadata })]
  })
  const objects = Array.from({ length: changedApplications }, (_, index) => applicationOf(index)).flat()
  const annotated = (step: number) =>
    objects.map(([key, value]) => {
      const object = JSON.parse(String(value))
      object.metadata.annotations = { ...object.metadata.annotations, changed: `${Date.now()}-${step}` }
      return [key, JSON.stringify(object)]
    })
  for (const puts of [nodes, annotated(1), annotated(2)]) {
    while (puts.length > 0) await Promise.all(puts.splice(0, 100).map(([key, value]) => client.put(key).value(value)))
  }
  const creationTimestamp = new Date().toISOString()
  const message = `0/${pods / podsPerNode} nodes are available: ${pods / podsPerNode} Insufficient cpu.`
  await client.delete().key(pendingPod)
  await client.put(pendingPod).value(
    JSON.stringify({
      kind: 'Pod',
      apiVersion: 'v1',
      metadata: { name: 'too-large', namespace: 'team-0', uid: creationTimestamp, creationTimestamp },
      spec: { containers: [{ name: 'app', image: 'app:1', resources: { requests: { cpu: '1' } } }] },
      status: {
        phase: 'Pending',
        conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }],
      },
    }),
  )
}

/** `from` is a revision before {@link changeLargeCluster}. */
function pageRequests(from: number): string[] {
  const [[key], , [podKey]] = applicationOf(0)
  const ofCluster = [
    'problems',
    'triage?kubernetes=true',
    'workloads?limit=1',
    'workloads?limit=200&from=-1h',
    'workloads?limit=200&from=-1h&q=api',
    'workloads?limit=200&from=-1h&sort=-name&offset=5000',
    'workloads?limit=200&from=-1h&sort=usualDuration',
    'workloads?limit=200&kind=Node',
    'workload-summary',
    'workload-summary?by=kind',
    `workloads/Deployment/${key.split('/').slice(-2).join('/')}`,
    ...[key, pendingPod].map((one) => `explain?key=${one}`),
    `effects?revision=${from + 1}`,
    ...['deletions', 'releases', 'pod-config?stale=true&limit=500', 'encryption', 'applications', 'fights'],
    ...['changes?order=desc&limit=100', 'changes?order=desc&limit=100&q=api-1', 'activity', 'kinds'],
    ...['value', 'history', 'blame'].map((one) => `${one}?key=${podKey}`),
    ...['/', '/registry/', '/registry/pods/'].map((prefix) => `keys?delimiter=/&prefix=${prefix}`),
    ...['search?q=api-1', 'ledger', 'growth', 'growth?by=namespace', 'retention'],
    ...['', '&namespace=team-9', '&prefix=/registry/secrets/'].map((more) => `compare?limit=500&from=${from}${more}`),
    ...['members', 'leader-changes', 'incidents', 'lease-holders', 'logs', 'requests?kind=refused'],
  ]
  const others = ['clusters', 'overview', 'search?q=api-1', 'alerts?limit=1000', 'alert-rules', 'record-costs']
  return [...[...others, ...ofCluster.map((path) => `${cluster}/${path}`)].map((path) => `/api/v1/${path}`), '/metrics']
}

/** Sends each request once, so no result is cached. */
export async function reportPages(address: string, engine: string, from: number, boundSeconds: number): Promise<void> {
  const timings: { name: string; seconds: number }[] = []
  for (const url of pageRequests(from)) {
    const sentMs = performance.now()
    const response = await fetch(`${address}${url}`)
    const body = await response.text()
    if (!response.ok) throw new Error(`${url} responded with ${response.status}: ${body}`)
    timings.push({
      name: url.replace(/^\/api\/v1\/(clusters\/default\/)?/, ''),
      seconds: (performance.now() - sentMs) / 1000,
    })
  }
  timings.sort((a, b) => b.seconds - a.seconds)
  const goal = { bound: boundSeconds, sense: 'at most' } as const
  for (const [title, prefix] of [
    ['Slowest request', ''],
    ['Compare', 'compare'],
    ['/metrics', '/metrics'],
  ]) {
    const { name, seconds } = timings.find((one) => one.name.startsWith(prefix))
    report(`${title} on ${engine}`, seconds, ' s', goal, name)
  }
  for (const { name, seconds } of timings.slice(1, 8)) console.log(`        ${seconds.toFixed(2)} s  ${name}`)
}

/** Evaluates the built-in rules in this process, for two minutes of simulated time. */
export async function reportAlerts(databaseUrl: string, engine: string, boundSeconds: number): Promise<void> {
  const reader = await openReader({ databaseUrl })
  const view = openClusterView(reader, await reader.cluster('default'))
  const rules = builtInRules.map(prepareRule)
  view.setDependencies(rules.map(({ dependencies }) => dependencies))
  const states: RuleState[] = []
  const seconds: number[] = []
  for (let cycle = 0, startMs = Date.now(); cycle < 12; cycle++) {
    const begunMs = performance.now()
    const at = await view.at(startMs + cycle * 10_000)
    for (const [index, rule] of rules.entries()) {
      try {
        states[index] = evaluateRule(rule, at, states[index] ?? null, { maxStepMs: 60_000 }).state
      } catch (error) {
        // The rules for `problem-` states throw NOT_COVERED until all objects have been examined.
        if (error.code !== 'NOT_COVERED') throw error
      }
    }
    seconds.push((performance.now() - begunMs) / 1000)
  }
  await reader.close()
  const detail = `${states.flatMap(({ alerts }) => alerts).length} alerts, slowest cycle ${Math.max(...seconds).toFixed(2)} s`
  report(`Median alert cycle on ${engine}`, median(seconds), ' s', { bound: boundSeconds, sense: 'at most' }, detail)
}
