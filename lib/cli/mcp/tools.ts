import { z } from 'zod'
import { allInputs, type Cluster } from '../../contract'
import { badRequest } from '../../core/errors'
import { clusterProblems, formatHealth, formatHealthWithCount } from '../../format/clusterHealth'
import { driftNoteTexts } from '../../format/driftText'
import { outdatedWarnings } from '../../format/outdated'
import { chosenCluster } from '../chosenCluster'
import { chosenOperation } from '../chosenOperation'
import { diffWithoutManagedFields, latestChangeRange } from '../commands/diff'
import { readClusterStatus } from '../commands/status'
import { firstKeys } from '../keyPages'
import { withoutManagedFields } from '../managedFields'
import { chosenKey } from '../objectKey'
import type { ReportingSource } from '../source/reportCaveats'
import { fits } from './boundedJson'

/** One call of a tool. */
export interface Call {
  readonly source: ReportingSource
  /** The caveats so far. They go with the result, or with the error. */
  readonly caveats: string[]
}

/** A tool of `etcdscope mcp`. It gets its result from API endpoints, which also validate the argument values. */
interface Tool {
  readonly description: string
  readonly inputSchema: z.ZodObject
  readonly run: (input: unknown, call: Call) => Promise<object>
}

/** Unknown arguments are rejected, because an ignored filter would give a wrong answer. */
function tool<Shape extends z.ZodRawShape>(
  description: string,
  shape: Shape,
  run: (input: z.infer<z.ZodObject<Shape, z.core.$strict>>, call: Call) => Promise<object>,
): Tool {
  const inputSchema = z.strictObject(shape)
  return { description, inputSchema, run: (input, call) => run(inputSchema.parse(input), call) }
}

const text = (description: string) => z.string().optional().describe(description)
const time = (what: string) => text(`${what}: an RFC 3339 time, "now", or a relative time such as "-1h".`)
const point = (what: string) =>
  z
    .union([z.string(), z.number().int()])
    .optional()
    .describe(`${what}: a revision, an RFC 3339 time, or a relative time such as "-1h".`)
const cluster = text('The name of the cluster. Optional if there is only one.')
const object = {
  cluster,
  key: z.string().min(1).describe('An etcd key, or a Kubernetes object as KIND/NAME or KIND/NAMESPACE/NAME.'),
  namespace: text('The namespace of KIND/NAME.'),
}
const second = {
  with: text('A second cluster to compare with.'),
  withNamespace: text('A second namespace to compare with.'),
}
const paging = {
  limit: z.number().int().min(1).max(100).default(20).describe('The most items to return.'),
  cursor: text('The nextCursor of the previous result.'),
}

const nameOf = async ({ source }: Call, named: string | undefined) => (await chosenCluster(source, named)).name

async function locate({ source }: Call, input: z.infer<z.ZodObject<typeof object>>) {
  const { name, keyName } = await chosenKey(source, input)
  return { cluster: name, ...keyName }
}

/** Requests a page again with a lower limit if it is too large. A truncated page's cursor would skip items. */
async function page(
  call: Call,
  limit: number,
  request: (limit: number) => Promise<{ nextCursor: string | null }>,
): Promise<object> {
  const response = await request(limit)
  const truncated = 'There are more items. Repeat the call with nextCursor as cursor.'
  const result = response.nextCursor === null ? response : { ...response, truncated }
  return fits({ ...result, caveats: call.caveats }) || limit === 1 ? result : page(call, Math.ceil(limit / 2), request)
}

function summaryOf(one: Cluster) {
  const nowMs = Date.now()
  const problems = clusterProblems(one, nowMs).map(formatHealth)
  const caveats = outdatedWarnings(one, ...allInputs)
  return {
    name: one.name,
    health: formatHealthWithCount(one, nowMs),
    problems,
    ...(caveats.length > 0 && { caveats }),
  }
}

export const tools: Readonly<Record<string, Tool>> = {
  status: tool(
    'Get the health, leader, members, recording gaps, alerts and open incidents of a cluster. The fields health and problems do not cover workloads, so use the workloads tool for those. Members and incidents are empty if the token may not see them. If there are several clusters and none is named, list only their names and the health of etcd.',
    { cluster },
    async (input, call) => {
      const { items } = await call.source.request('clusters', {})
      if (input.cluster === undefined && items.length !== 1) return { clusters: items.map(summaryOf) }
      const chosen = await chosenCluster(call.source, input.cluster)
      const summary = summaryOf(chosen)
      call.caveats.push(...(summary.caveats ?? []))
      return { ...summary, ...(await readClusterStatus(call.source, chosen)) }
    },
  ),
  summary: tool(
    'Tell what happened in all clusters in a range: incidents, alerts that fired, deploys with their outcome, changes by people, failed checks and unrecorded times. What still needs someone comes first. Start here for "what happened since yesterday?".',
    {
      cluster: text('Comma-separated names of clusters. The default is all.'),
      from: time('Start (default -24h)'),
      to: time('End'),
    },
    (input, call) => call.source.request('summary', input),
  ),
  incidents: tool(
    'List the incidents of etcd, such as slow disks and lost quorum, and of Kubernetes objects, such as a failed deploy, newest first. With id, get the facts, ranked causes and next steps of one incident. For etcd, only facts were observed, so report every cause as likely, whatever its confidence, together with what it leaves unexplained. A Kubernetes incident has its objects, cause, fix and timeline in the field problem, and its cause is only a suspect unless isProven is true.',
    { cluster, id: text('The ID of an incident.'), from: time('Start (default -24h)'), to: time('End') },
    async ({ id, from, to, ...input }, call) => {
      const name = await nameOf(call, input.cluster)
      if (id !== undefined)
        return { ...(await call.source.request('incident', { cluster: name, id })), charts: undefined }
      const response = await call.source.request('incidents', { cluster: name, from, to, about: 'all' })
      const items = response.items.map(({ id, title, severity, from, to, impact, problem }) => ({
        about: problem === undefined ? 'etcd' : 'kubernetes',
        id,
        title,
        severity,
        from,
        to,
        impact: impact.summary,
      }))
      return { ...response, items }
    },
  ),
  alerts: tool(
    'List alerts, newest first.',
    {
      cluster: text('The name of a cluster. The default is all clusters.'),
      state: z.enum(['pending', 'firing', 'resolved']).optional(),
      rule: text('The name of a rule.'),
      ...paging,
    },
    async (input, call) => {
      if (input.cluster !== undefined) await nameOf(call, input.cluster)
      return page(call, input.limit, (limit) => call.source.request('alerts', { ...input, limit }))
    },
  ),
  workloads: tool(
    'List Kubernetes workloads with their health and replica counts, now or in the past.',
    {
      cluster,
      namespace: text('Comma-separated namespaces.'),
      kind: text('Comma-separated kinds, such as Deployment.'),
      health: text('Comma-separated values of Healthy, Progressing, Degraded, Suspended and Unknown.'),
      selector: text('A label selector as in kubectl, such as team=pay.'),
      image: text('Part of a container image.'),
      q: text('Text in the name, the reason, a label value or an image.'),
      at: point('The point in time (default now)'),
      ...paging,
    },
    async (input, call) => {
      const name = await nameOf(call, input.cluster)
      return page(call, input.limit, (limit) => call.source.request('workloads', { ...input, cluster: name, limit }))
    },
  ),
  drift: tool(
    'List the hand edits that are still in effect on objects that Helm, Argo CD or Flux manage, newest first, with the managed and the present value of each field. An empty list is an all-clear only if isComplete is true.',
    {
      cluster,
      namespace: text('A namespace.'),
      q: text('Text in the name of the object, its release or a field.'),
      ...paging,
    },
    async (input, call) => {
      const name = await nameOf(call, input.cluster)
      return page(call, input.limit, async (limit) => {
        const response = await call.source.request('drift', { ...input, cluster: name, limit })
        const items = response.items.map((edit) => ({ ...edit, notes: edit.notes.map((note) => driftNoteTexts[note]) }))
        return { ...response, items }
      })
    },
  ),
  explain: tool(
    'Find the change that broke or deleted a Kubernetes object, and who made it. The causes are proven, and start with the root cause. The suspects are ranked, and only possibly related. To ask what changed for a workload, Service, Ingress or namespace that looks healthy, set since.',
    { ...object, at: point('When the problem existed (default now)'), since: point('When the failure began') },
    async (input, call) =>
      call.source.request('explain', {
        ...(await locate(call, input)),
        at: input.at,
        since: input.since,
      }),
  ),
  changes: tool(
    'List recorded changes with their summary and author, newest first.',
    {
      cluster: text('The name of a cluster. The default is all clusters.'),
      prefix: text('The start of the etcd key.'),
      resource: text('Comma-separated Kubernetes resources, such as deployments. A leading minus excludes one.'),
      namespace: text('Comma-separated namespaces.'),
      name: text('The name of the object.'),
      op: text('Comma-separated values of create, update and delete.'),
      manager: text('Comma-separated field managers, such as helm.'),
      user: text('Text in the user name from the audit log.'),
      q: text('Text in the key, the author or an edited line. match has the line that matched.'),
      significance: z
        .string()
        .default('spec,metadata')
        .describe('Comma-separated values of spec, metadata, status, heartbeat and none.'),
      from: time('Start'),
      to: time('End'),
      ...paging,
    },
    async (input, call) => {
      const { items } = await call.source.request('clusters', {})
      if (input.cluster === undefined && items.length > 1)
        return page(call, input.limit, (limit) => call.source.request('allChanges', { ...input, limit }))
      const name = await nameOf(call, input.cluster)
      return page(call, input.limit, (limit) => call.source.request('changes', { ...input, cluster: name, limit }))
    },
  ),
  operation: tool(
    'Get one Helm run, GitOps sync, command or etcd transaction: its author, the diff of each change, its outcome and the incidents that it caused. If a commit or release has several, the newest is shown, and others lists the rest.',
    {
      cluster,
      of: z.string().min(1).describe('The revision or ID of any of its changes, a Git commit, or a Helm release.'),
      ...paging,
    },
    async ({ of, cursor, ...input }, call) => {
      const name = await nameOf(call, input.cluster)
      const { id, others } = await chosenOperation(call.source, name, of)
      return page(call, input.limit, async (limit) => {
        const response = await call.source.request('changeOperation', { cluster: name, id, limit, cursor })
        const items = response.items.map(({ change: { grouping: _, ...change }, diff }) => ({
          change,
          unified: diff?.unified ?? null,
        }))
        return { ...response, items, others }
      })
    },
  ),
  auth_changes: tool(
    "List the changes of etcd's own users, roles and authentication, newest first. Each was made between its from and to, by an unknown author. If readable is false, an empty list does not mean that nothing changed. For Kubernetes RBAC, use changes.",
    { cluster, from: time('Start (default -24h)'), to: time('End'), ...paging },
    async (input, call) => {
      const name = await nameOf(call, input.cluster)
      return page(call, input.limit, (limit) => call.source.request('authChanges', { ...input, cluster: name, limit }))
    },
  ),
  compare: tool(
    'List the keys that differ between two points in time, or between two clusters, namespaces or prefixes. Only differences whose significance is spec or metadata are configuration. Use diff for the fields of one key.',
    {
      cluster,
      prefix: text('The start of the etcd key.'),
      namespace: text('A namespace.'),
      from: point('The point in time of the first side (default now)'),
      to: point('The point in time of the second side (default now)'),
      ...second,
      withPrefix: text('A second prefix, to compare with prefix.'),
      ...paging,
    },
    async (input, call) => {
      if ([input.from, input.with, input.withNamespace, input.withPrefix].every((given) => given === undefined))
        throw badRequest('from', 'Set from, with, withNamespace or withPrefix.')
      const query = { ...input, cluster: await nameOf(call, input.cluster), from: input.from ?? 'now' }
      return page(call, input.limit, (limit) => call.source.request('compare', { ...query, limit }))
    },
  ),
  diff: tool(
    'Compare a key or object at two points in time, or with its counterpart in another cluster or namespace, as a unified diff. With neither, show the latest change at or before to.',
    { ...object, from: point('The older version'), to: point('The newer version (default now)'), ...second },
    async ({ from, to, ...input }, call) => {
      const located = await locate(call, input)
      const range =
        (from ?? input.with ?? input.withNamespace) === undefined
          ? await latestChangeRange(call.source, located, to?.toString())
          : { from: from ?? 'now', to, with: input.with, withNamespace: input.withNamespace }
      const response = await call.source.request('diff', { ...located, ...range })
      // These fields are dropped, because the unified diff has the same information.
      const repeated = { before: undefined, after: undefined, changes: undefined }
      return { ...response, ...repeated, ...(await diffWithoutManagedFields(response)) }
    },
  ),
  keys: tool(
    'List the keys that exist now or existed in the past. With q, find those whose value has a text, such as an address or an image, each with the line that matched. It covers plain keys and Kubernetes objects. To find when a text was written, use changes.',
    {
      cluster,
      prefix: text('The start of the etcd key, such as /registry/configmaps/.'),
      q: text('Text to search for in the values.'),
      at: point('The point in time (default now)'),
      ...paging,
    },
    async ({ limit: maxItems, ...input }, call) => {
      const query = { ...input, cluster: await nameOf(call, input.cluster) }
      return page(call, maxItems, async (limit) => {
        const { first, ...found } = await firstKeys(call.source, query, limit)
        return { ...first, ...found }
      })
    },
  ),
  value: tool(
    'Get a key or object as it is now or was in the past. Secret values are redacted, and managedFields is omitted.',
    { ...object, at: point('The point in time (default now)') },
    async (input, call) => {
      const response = await call.source.request('value', { ...(await locate(call, input)), at: input.at })
      return { ...response, object: withoutManagedFields(response.object) }
    },
  ),
}
