import { isIPv4, isIPv6 } from 'node:net'
import type { AddressRule, ClusterSettings } from '../config/settings'
import { hostOf } from '../logs/slowRequests'
import type { AuditRequest, AuditSource, AuditStore, ClusterRef, LogEntry } from '../store'

/** Wraps an audit store so that it truncates or drops client IP addresses according to each cluster's settings. */
export function withAddressMasking<T extends Pick<AuditStore, 'append' | 'appendLog'>>(
  clusters: readonly ClusterSettings[],
  store: T,
): T {
  const rules = new Map(clusters.map(({ name, audit }) => [name, audit?.addresses ?? 'whole']))
  // A renamed or removed cluster can still receive events. It gets the strictest rule of any cluster.
  const strictest = (['none', 'network'] as const).find((rule) => [...rules.values()].includes(rule)) ?? 'whole'
  return {
    ...store,
    append(cluster: ClusterRef, requests: readonly AuditRequest[], source?: AuditSource) {
      const rule = rules.get(cluster.name) ?? strictest
      if (rule === 'whole') return store.append(cluster, requests, source)
      const mask = (address: string) => maskAddress(address, rule)
      const masked = requests.map((request) => ({ ...request, from: request.from.flatMap(mask) }))
      return store.append(cluster, masked, source)
    },
    appendLog(cluster: ClusterRef, entries: readonly LogEntry[]) {
      const rule = rules.get(cluster.name) ?? strictest
      const mask = (entry: LogEntry): LogEntry => {
        const { remote, ...fields } = entry.fields
        if (remote === undefined) return entry
        const [network] = maskAddress(hostOf(remote), rule)
        // etcd's log entry about a rejected connection can repeat the address in its message and error.
        const hide = (text: string) => text.replaceAll(hostOf(remote), '…')
        return {
          ...entry,
          message: hide(entry.message),
          fields: { ...fields, remote: network, error: fields.error && hide(fields.error) },
        }
      }
      return store.appendLog(cluster, rule === 'whole' ? entries : entries.map(mask))
    },
  }
}

function maskAddress(address: string, rule: AddressRule): string[] {
  const network = rule === 'network' ? maskedNetworkOf(address) : null
  return network === null ? [] : [network]
}

/** Returns the /24 or /48 network, which identifies a site but not a machine, or null for an invalid address. */
export function maskedNetworkOf(address: string): string | null {
  const [bare = ''] = address.split('%')
  const v4 = /^(?:::ffff:)?([\d.]+)$/i.exec(bare)?.[1] ?? ''
  if (isIPv4(v4)) return `${v4.slice(0, v4.lastIndexOf('.'))}.0/24`
  if (!isIPv6(bare)) return null
  const [head = '', tail] = bare.toLowerCase().split('::')
  const before = head === '' ? [] : head.split(':')
  const after = tail === undefined || tail === '' ? [] : tail.split(':')
  const groups =
    tail === undefined ? before : [...before, ...Array(8 - before.length - after.length).fill('0'), ...after]
  const site = groups.slice(0, 3).map((group) => Number.parseInt(group, 16).toString(16))
  while (site.at(-1) === '0') site.pop()
  return `${site.join(':')}::/48`
}
