import { memberIdOf } from '../../members/identity'
import { isOwnMismatch } from '../../members/readLine'
import type { LogEntry } from '../../store'
import type { MemberFacts } from './memberFacts'

/** Reads what a log's path and lines say about the identity of its member and its peers. */

/** The suffixes of etcd's own rotation, logrotate, the kubelet and `kubectl logs --previous` in support bundles. */
const rotation =
  /(?:[-._](?:20\d\d-?\d\d-?\d\d[\dT:.Z_-]*?|\d{10}|previous|old)|(?<!\d\.\d+)\.\d{1,3})?(?:\.(?:log|txt|json)(?:[-._][\dTZ._-]+|\.old)?)?(?:\.gz)?$/
const podName = '([^/_]*etcd[^/_]*)'
/** The layouts of a must-gather, /var/log/pods, /var/log/containers and a Rancher bundle. */
const podPaths = [
  `(?:pods?|kube-system)/${podName}/`,
  String.raw`_${podName}_[\da-f-]{32,36}/`,
  String.raw`${podName}_(?:kube-system_|[^/_]+_etcd-[\da-f]{64})`,
  'kube-system-(etcd-[^/]+)$',
].map((pattern) => new RegExp(`(?:^|/|(?<=[^/])(?=_))${pattern}`))

export function placeOf(fileName: string) {
  const path = fileName.replaceAll('\\', '/').replace(rotation, '')
  const pod = podPaths.map((pattern) => pattern.exec(path)?.[1]).find(Boolean)
  return { path, pod, hint: path.split('/').at(-1) }
}

const urlsIn = (text = '') => text.match(/\w+:\/\/[^\s,]+/g) ?? []

/** The text formats name the member's own cluster as it starts, and in both messages about a mismatch. */
const ownClusterId = /(?:starting member \w+ in cluster |cluster ID mismatch.*(?:want |local=))([0-9a-f]{1,16})\b/

export class LoggedIdentities {
  readonly own: { name?: string | undefined; clientUrls?: string[]; peerUrls?: string[] } & Pick<
    MemberFacts,
    'clusterId' | 'isIgnored'
  > = {}
  readonly peers = new Map<string, MemberFacts>()
  /** The names in --initial-cluster, by peer URL. */
  readonly #configured = new Map<string, string>()

  /** `line` is needed because the parser drops or shortens some fields. */
  take({ kind, message, fields }: LogEntry, line: string): void {
    const { details = {} } = fields
    if (kind === 'starting' || message.startsWith('initial cluster = ')) {
      const list = /initial[- ]cluster(?:\\?": ?\\?"| = )([^"\\\s]*)/.exec(line)?.[1] ?? ''
      for (const [, name = '', url = ''] of list.matchAll(/(?:^|,)([\w.-]{1,128})=([^,]+)/g))
        this.#configured.set(url, name)
    }
    const published = message.includes('publish') && /\{Name:([\w.-]{1,128}) ClientURLs:\[(.*?)\]\}/.exec(line)
    if (published) Object.assign(this.own, { name: published[1], clientUrls: urlsIn(published[2]) })
    const clusterId = details['local-member-cluster-id'] ?? details['cluster-id'] ?? ownClusterId.exec(message)?.[1]
    if (clusterId && clusterId !== '0') this.own.clusterId = clusterId
    if (isOwnMismatch({ kind, message })) this.own.isIgnored = true
    // A mismatch that outlasts either of these is logged again at once.
    else if (kind === 'ready' || kind === 'leader-elected') this.own.isIgnored = false
    if (kind === 'stopped') this.own.name ??= details.name
    if (details['initial-advertise-peer-urls']) this.own.peerUrls = urlsIn(details['initial-advertise-peer-urls'])
    if (!/^(added|removed|recovered\/added) (member|remote peer)/.test(message)) return
    const detail = (name: RegExp) => Object.entries(details).find(([key]) => name.test(key))?.[1]
    const textUrls = /\[(.*)\]/.exec(message)?.[1]
    const id = memberIdOf(fields.peer ?? detail(/peer-id$/))
    const peerUrls = urlsIn(textUrls ?? detail(/peer-urls$/))
    if (id === undefined || peerUrls.length === 0 || this.peers.has(id)) return
    const name = peerUrls.map((url) => this.#configured.get(url)).find(Boolean)
    // A later member at the same address may have another name.
    for (const url of peerUrls) this.#configured.delete(url)
    this.peers.set(id, { ids: [id], name, peerUrls, isHearsay: true })
  }
}
