import type { LabelMatcher } from '../../contract'
import { compileMatchers, type LabelMatch } from '../../contract/alerts/labelMatch'
import { memberName, peerLabelOf } from '../../core/cluster/memberName'
import { etcdLabels, scrapedMetrics } from '../../promql/exposedMetrics'
import type { NamedMember } from '../rules/instances'
import type { Labels } from './measured'

/**
 * Presents a cluster as a Prometheus job, so that Prometheus rules find the labels that they expect. Stored series use
 * `member`, `member_id` and peer names. Prometheus uses `job`, `instance` and peer IDs.
 */

export interface LabelledCluster {
  readonly name: string
  readonly labels?: Labels | undefined
  readonly members?: readonly NamedMember[] | undefined
}

/** The job names of the etcd documentation and of kube-prometheus-stack. */
const usualJobs = ['etcd', 'kube-etcd']
/** etcd's default client port, and the metrics ports of kubeadm and OpenShift. */
const usualPorts = [2379, 2381, 9979]
const connectionMetrics = /^etcd_network_(active|disconnected|known)_peers/
export const memberLabelNames = ['instance', 'member', 'member_id']

/** Returns the matchers that select clusters, as opposed to members or series. */
export function clusterMatchers<Matcher extends LabelMatcher>(selector: {
  metric: string
  where: Matcher[]
}): Matcher[] {
  const hasKnownLabels = selector.metric === 'up' || scrapedMetrics.test(selector.metric)
  return selector.where.filter(
    ({ name }) => name === 'job' || (hasKnownLabels && !etcdLabels.has(name) && !memberLabelNames.includes(name)),
  )
}

export class TargetLabels {
  /** The labels that selectors can match on every series of the cluster. */
  readonly clusterLabels: Labels
  readonly #jobs: readonly string[]
  readonly #members: readonly NamedMember[]
  readonly #converted = new WeakMap<Labels, Labels>()

  constructor({ name, labels = {} }: LabelledCluster, members: readonly NamedMember[] = []) {
    this.clusterLabels = { cluster: name, job: name, ...labels }
    this.#jobs = labels.job === undefined ? [name, ...usualJobs] : [labels.job]
    this.#members = members
  }

  /** Converts the labels of a stored series. The result is cached by identity. */
  labelsOf(metric: string, stored: Labels): Labels {
    const cached = this.#converted.get(stored)
    if (cached !== undefined) return cached
    const { member, member_id: id, to, from, ...others } = stored
    const isConnection = connectionMetrics.test(metric)
    const labels = Object.entries({
      ...others,
      job: this.clusterLabels.job,
      instance: this.#instanceOf(id) ?? this.displayNameOf(id) ?? member ?? id,
      [isConnection ? 'Remote' : 'To']: this.#peerId(to),
      From: this.#peerId(from),
      Local: isConnection ? id : undefined,
    }).flatMap(([name, value]) => (value ? [[name, value] as const] : []))
    const converted = Object.fromEntries(labels)
    this.#converted.set(stored, converted)
    return converted
  }

  /** Adds etcdscope's member labels to a result that has an instance, so that its alert refers to the member. */
  withMember(labels: Labels): Labels {
    const { instance } = labels
    const member = instance && this.#members.find((one) => (this.#instanceOf(one.id) ?? memberName(one)) === instance)
    return member ? { member: member.name, member_id: member.id, ...labels } : labels
  }

  /** Returns the name and address of a member whose name repeats. */
  displayNameOf(id: string | undefined): string | undefined {
    return this.#members.find((one) => one.id === id)?.displayName
  }

  /**
   * Tests a matcher against a series' stored labels. `job` and `instance` can have several aliases, such as `etcd` and
   * `kube-etcd`. `=` and `=~` must be true for at least one alias. `!=` and `!~` must be true for all of them.
   */
  matches(matcher: LabelMatcher, metric: string, stored: Labels): boolean {
    const names = this.#namesOf(matcher.name, metric, stored)
    const test = (value: string) => matchOf(matcher)({ [matcher.name]: value })
    return matcher.op.startsWith('!') ? names.every(test) : names.some(test)
  }

  #namesOf(label: string, metric: string, stored: Labels): readonly string[] {
    if (label === 'job') return /^(apiserver_|etcd_request)/.test(metric) ? [...this.#jobs, 'apiserver'] : this.#jobs
    const values = new Map(Object.entries({ ...this.clusterLabels, ...stored, ...this.labelsOf(metric, stored) }))
    const value = values.get(label) ?? ''
    // Prometheus 3 writes an integer bound as 1.0.
    if (label === 'le' && /^\d+$/.test(value)) return [value, `${value}.0`]
    if (label !== 'instance' || value === '') return [value]
    const urls = this.#urlsOf(stored.member_id)
    const isShared = (host: string) =>
      this.#members.some(({ id }) => id !== stored.member_id && this.#urlsOf(id).some((url) => url.hostname === host))
    const hosts = [stored.member ?? value, ...urls.map(({ hostname }) => hostname).filter((host) => !isShared(host))]
    return [
      ...urls.map(({ host }) => host),
      ...hosts,
      ...hosts.flatMap((host) => usualPorts.map((port) => `${host}:${port}`)),
    ]
  }

  #urlsOf(id: string | undefined): URL[] {
    const urls = this.#members.find((one) => one.id === id)?.clientUrls ?? []
    return urls.filter((url) => URL.canParse(url)).map((url) => new URL(url))
  }

  /** Returns the member's first client address that no other member advertises. */
  #instanceOf(id: string | undefined): string | undefined {
    const others = this.#members.flatMap((one) => (one.id === id ? [] : this.#urlsOf(one.id).map(({ host }) => host)))
    return this.#urlsOf(id).find(({ host }) => host !== '' && !others.includes(host))?.host
  }

  #peerId(name: string | undefined): string | undefined {
    return this.#members.find((one) => peerLabelOf(one) === name)?.id ?? name
  }
}

const compiled = new WeakMap<LabelMatcher, LabelMatch>()

function matchOf(matcher: LabelMatcher): LabelMatch {
  const match = compiled.get(matcher) ?? compileMatchers([matcher])
  compiled.set(matcher, match)
  return match
}
