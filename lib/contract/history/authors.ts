import { firstIndex } from '../../core/firstIndex'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { Change } from './change'

/** The filter by author. History, the CLI, exports and alert rules share it. docs/guides/auditing.md describes it. */

/** The settings of a cluster that say who is a person. */
export interface PeopleSettings {
  /** The names that the `automation` setting adds to {@link builtInAutomation}. */
  readonly automation?: readonly string[] | undefined
  /** The field managers that the `peopleClients` setting adds to the built-in ones. */
  readonly peopleClients?: readonly string[] | undefined
}

export interface AuthorFilter extends PeopleSettings {
  /** Names to include. A leading minus excludes a name, and `*` matches any text. */
  readonly names: readonly string[]
  /** Whether to leave out the changes of automation. */
  readonly people: boolean
  /** The times in which an audit log decides, sorted and disjoint. Field managers decide outside them. */
  readonly audited: readonly TimeSpan[]
  /** The last revision of each epoch that was written before its recording began. */
  readonly firstReads: readonly { readonly epoch: number; readonly through: bigint }[]
}

/** The periods must be sorted and disjoint. */
export function isInPeriods(periods: readonly TimeSpan[], atMs: number): boolean {
  const period = periods[firstIndex(0, periods.length, (at) => (periods[at]?.toMs ?? 0) >= atMs)]
  return period !== undefined && period.fromMs <= atMs
}

export function isInFirstRead(
  firstReads: AuthorFilter['firstReads'],
  change: Pick<AuthoredChange, 'epoch' | 'revision'>,
): boolean {
  return firstReads.some(({ epoch, through }) => epoch === change.epoch && change.revision <= through)
}

/** How long a rule or a feed waits for the author of a change. The API server sends a batch of events after 30 s. */
export const authorWaitMs = 35_000
/** A filter by author waits longer, because it would misjudge the change. Matching can lag on a busy machine. */
export const filterWaitMs = 90_000

/** A person's deletion of an owned Pod, or approval of a certificate, has the type `status`. */
export const significancesOfPeople = ['spec', 'metadata', 'status'] as const

export type Identity = Pick<NonNullable<Change['by']>, 'user' | 'actingAs'>

/** Service accounts, nodes and the control plane, including that of EKS, AKS, GKE, K3s and RKE2. */
export const builtInAutomation: readonly string[] = [
  'system:*',
  'eks:*',
  'aksService',
  'hcpService',
  'kube-apiserver-kubelet-client',
  'kubelet',
  'kubelet-bootstrap',
  'kubelet-nodepool-bootstrap',
  'k3s-cloud-controller-manager',
  'rke2-cloud-controller-manager',
]
/** People use these names, although they have the prefix that Kubernetes reserves. */
export const reservedNamesOfPeople: readonly string[] = ['system:admin', 'system:anonymous', 'system:unsecured']

/** The field managers of the clients for Kubernetes that people operate. */
export const kubernetesClients = /^(kubectl.*|oc|helm|k9s|Mozilla|headlamp.*|lens.*|node-fetch|dashboard)$/i
/** People operate these too. The `heartbeats` setting can name them, because scripts also use them. */
const otherClients =
  /^(argocd-server|flux|tkn|istioctl|(open|free)lens|curl|PostmanRuntime|HashiCorp|terraform.*|pulumi.*)$/i
/** Rancher's agent and the clients of Velero and Argo send people's edits. Servers write their status under these names too. */
export const isSharedManager = (manager: string | null): boolean => /^(agent|velero|argo)(\.exe)?$/.test(manager ?? '')

/** Shortens `system:serviceaccount:shop:deployer` to `shop/deployer`. Other names are unchanged. */
export function shortUser(user: string): string {
  const account = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(user)
  return account === null ? user : `${account[1]}/${account[2]}`
}

/** This takes linear time, unlike a regular expression with many wildcards. */
function matchesPattern(parts: readonly string[], name: string): boolean {
  const [first = '', ...middle] = parts
  const last = middle.pop()
  if (last === undefined) return name === first
  let at = first.length
  for (const part of middle) {
    const found = name.indexOf(part, at)
    if (found === -1) return false
    at = found + part.length
  }
  return name.startsWith(first) && name.endsWith(last) && at <= name.length - last.length
}

function matcherOf(patterns: readonly string[]): (name: string | null) => boolean {
  if (patterns.length === 0) return () => false
  const split = patterns.map((pattern) => pattern.toLowerCase().split('*'))
  const matches = (name: string) => split.some((parts) => matchesPattern(parts, name.toLowerCase()))
  return (name) => name !== null && name !== '' && (matches(name) || matches(shortUser(name)))
}

/** Returns a test for the field managers of clients that people operate. They decide only if the user is unknown. */
export function interactiveMatcher({ automation = [], peopleClients = [] }: PeopleSettings) {
  const [isAutomation, isAdded] = [matcherOf(automation), matcherOf(peopleClients)]
  return (manager: string | null): boolean => {
    const program = manager?.replace(/\.exe$/i, '') ?? ''
    return (kubernetesClients.test(program) || otherClients.test(program) || isAdded(manager)) && !isAutomation(manager)
  }
}

export const candidatesOf = (by: NonNullable<Change['by']>): Identity[] => [by, ...(by.alternatives ?? [])]

export interface AuthoredChange
  extends Pick<Change, 'by' | 'manager' | 'op' | 'origin' | 'significance' | 'epoch' | 'resource'> {
  readonly revision: bigint
  readonly atMs: number
}

export function compileAuthorFilter(filter: AuthorFilter) {
  const { names, people, automation = [], audited, firstReads } = filter
  const included = names.filter((name) => !name.startsWith('-'))
  const isIncluded = matcherOf(included)
  const isExcluded = matcherOf(names.filter((name) => name.startsWith('-')).map((name) => name.slice(1)))
  const [isBuiltIn, isAdded] = [matcherOf(builtInAutomation), matcherOf(automation)]
  const isAutomation = (name: string) => isAdded(name) || (isBuiltIn(name) && !reservedNamesOfPeople.includes(name))
  const isNamed = (...own: (string | null)[]) =>
    (included.length === 0 || own.some(isIncluded)) && !own.some(isExcluded)

  /** A person who impersonates a service account is a person. So is a person for whom a proxy acts. */
  const keepsUser = ({ user, actingAs }: Identity) =>
    isNamed(user, actingAs) && !(people && isAutomation(user) && isAutomation(actingAs ?? user))
  const isInteractive = interactiveMatcher(filter)
  const editsForPeople = (manager: string | null) =>
    isInteractive(manager) || (isSharedManager(manager) && !isAdded(manager))

  function keepsUnknown(
    change: Pick<AuthoredChange, 'manager' | 'op' | 'origin' | 'significance' | 'resource'>,
    { hasAuditLog, isFirstRead }: { readonly hasAuditLog: boolean; readonly isFirstRead: boolean },
  ): boolean {
    const { manager, op, origin, significance } = change
    if (!isNamed(manager)) return false
    if (!people) return true
    if (significance !== 'spec' && significance !== 'metadata') return !hasAuditLog && isInteractive(manager)
    // The first list is not a write by anyone, but every difference that a later one finds is.
    const isWrite = origin === 'watch' || op === 'delete' || !isFirstRead
    // Audit policies usually exclude Leases, so an election has no event.
    return editsForPeople(manager) || (isWrite && ((hasAuditLog && change.resource !== 'leases') || manager === null))
  }

  return {
    keepsUser,
    keepsUnknown,
    isInteractive,
    editsForPeople,
    /** A change with several candidates is kept if the filter keeps any of them. */
    keeps: (change: AuthoredChange) =>
      change.by === undefined
        ? keepsUnknown(change, {
            hasAuditLog: isInPeriods(audited, change.atMs),
            isFirstRead: isInFirstRead(firstReads, change),
          })
        : candidatesOf(change.by).some(keepsUser),
  }
}
