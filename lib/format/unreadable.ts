import type { UnreadableResource } from '../contract'
import { isClusterProblem, type UnreadableReason } from '../contract/plain'
import { option, sh } from './shellQuote'

/** Describes the Kubernetes resources that cannot be recorded, for the overview, `doctor` and alerts. */

type Unreadable = Omit<UnreadableResource, 'since'>

interface ReasonText {
  readonly label: string
  readonly clause: (one: Unreadable) => string
  readonly remedy?: string
}

const texts: Readonly<Record<UnreadableReason, ReasonText>> = {
  decryption: {
    label: 'cannot be decrypted',
    clause: ({ key = 'an object' }) => `the API server cannot decrypt ${key}`,
    remedy:
      "Restore the object's key or KMS plugin in the encryption configuration of every API server. If the key is lost, back up etcd and delete the object from etcd.",
  },
  decoding: {
    label: 'cannot be decoded',
    clause: ({ key = 'a stored object' }) => `the API server cannot decode ${key}`,
    remedy: "Find the object's key in the API server's log. Back up etcd, and then repair or delete that key in etcd.",
  },
  conversion: {
    label: 'conversion fails',
    clause: ({ webhook }) => (webhook ? `the conversion webhook at ${webhook} fails` : 'a version conversion fails'),
    remedy: 'Repair the webhook or the versions that `spec` of the CustomResourceDefinition names.',
  },
  'flow-control': {
    label: 'rejected by flow control',
    clause: () => "the API server's flow control rejects the requests",
    remedy: "Reduce the load on the API server, or assign etcdscope's user to a priority level with more capacity.",
  },
  'server-error': {
    label: 'server error',
    clause: ({ status }) => `the API server returns ${status ? `status ${status}` : 'an invalid response'}`,
    remedy: "List the resource with kubectl to see the error. The API server's log can have more details.",
  },
  'no-response': {
    label: 'not responding',
    clause: () => 'the requests get no complete response, although those for other resources do',
    remedy: 'Check the conversion webhook or the aggregated API server of the resource.',
  },
  forbidden: { label: 'not permitted', clause: () => 'the list or watch permission is missing' },
  'other-etcd': { label: 'stored in a different etcd', clause: () => 'the revisions belong to a different etcd' },
  unsupported: { label: 'not supported', clause: () => 'the API offers no watch by revision' },
  undiscovered: { label: 'discovery fails', clause: () => 'the discovery of the API group fails' },
  removed: {
    label: 'no longer served',
    clause: () => 'the API was removed, so the state of its recorded objects is unknown',
  },
  'too-slow': {
    label: 'too large for the connection',
    clause: () => 'the list takes longer than the cluster keeps a revision',
  },
  expired: {
    label: 'revision expired',
    clause: () => 'the cluster compacted a revision between one request and the next',
  },
  unlisted: { label: 'not listed yet', clause: () => 'the first list has not finished' },
}

const maxNames = 4

function firstOf(items: readonly string[]): string {
  const more = items.length > maxNames ? ` and ${items.length - maxNames} more` : ''
  return `${items.slice(0, maxNames).join(', ')}${more}`
}

/** One line with the cluster's problems first. It names no object, because every viewer can read it. */
export function unreadableSummary(all: readonly Unreadable[], heading = 'Not recorded'): string | null {
  const sorted = all.toSorted((a, b) => Number(isClusterProblem(b)) - Number(isClusterProblem(a)))
  const items = sorted.map((one) => `${one.resource} (${texts[one.reason].label})`)
  return all.length === 0 ? null : `${heading}: ${firstOf(items)}`
}

/** Completes a sentence, as in "the API server cannot decrypt an object". */
export const unreadableCause = (one: Unreadable) => texts[one.reason].clause(one)

/** One sentence for each cause, because a single webhook often serves many resources. */
export function unreadableSentences(all: readonly Unreadable[]): string[] {
  const byClause = new Map<string, string[]>()
  for (const one of all) {
    const clause = unreadableCause(one)
    byClause.set(clause, [...(byClause.get(clause) ?? []), one.resource])
  }
  return [...byClause].map(([clause, names]) => `Cannot read ${firstOf(names)}: ${clause}.`)
}

/** The steps for resources whose list cannot finish. `prefixes` are those of their keys. */
export function smallerScopeAdvice(prefixes: readonly string[]): string {
  const excluded = firstOf(prefixes.map((prefix) => `\`${prefix}\``)) || 'its key prefix'
  return `Record fewer namespaces with \`scope.namespaces\`, add ${excluded} to \`scope.exclude\`, or run etcdscope closer to the cluster.`
}

/** The steps for resources whose revision expires between two requests, whatever their size. */
export const expiryAdvice =
  "Run etcdscope closer to the cluster, or raise the API server's `--etcd-compaction-interval`."

/** The sentences about the resources that need an operator. */
export function unreadableWarnings(all: readonly Unreadable[]): string[] {
  const slow = all.filter(({ reason }) => reason === 'too-slow')
  const advice = smallerScopeAdvice(slow.flatMap(({ key }) => key ?? []))
  const problems = unreadableSentences(all.filter(isClusterProblem))
  const expired = unreadableSentences(all.filter(({ reason }) => reason === 'expired'))
  return [
    ...problems,
    ...unreadableSentences(slow).map((text) => `${text} ${advice}`),
    ...expired.map((text) => `${text} ${expiryAdvice}`),
  ]
}

export const unreadableRemedies = (all: readonly Unreadable[]): string[] => [
  ...new Set(all.flatMap(({ reason }) => texts[reason].remedy ?? [])),
]

export function acceptRoleAdvice(cluster: string): string {
  const command = sh`etcdscope accept-role ${option('--cluster', cluster)}`
  return `If the role was narrowed on purpose, run \`${command}\`. Otherwise, restore its permissions.`
}
