/** Whether a server that listens on this host is reachable only from this machine. */
export function isLoopback(host: string): boolean {
  return /^(127(\.\d{1,3}){3}|\[?::1\]?|localhost)$/i.test(host)
}

const hostOf = (url: string) => (URL.canParse(url) ? new URL(url).hostname.replace(/\.$/, '') : '')

/** Whether a server that listens on this URL is reachable only from its own machine. A socket counts too. */
export const isLoopbackUrl = (url: string): boolean => /^unix/i.test(url) || isLoopback(hostOf(url))

/** Whether the URL has the address that stands for all interfaces. A server can listen on it, but it names no host. */
export const isUnspecifiedUrl = (url: string): boolean => ['0.0.0.0', '[::]'].includes(hostOf(url))

/** Whether a client that connects to this URL reaches its own machine. That includes the wildcard addresses. */
export const isLocalUrl = (url: string): boolean => isLoopbackUrl(url) || isUnspecifiedUrl(url)

/** Whether this is etcd's usual local address, which leads to another cluster on each machine. */
export const isDefaultEtcdUrl = (url: string): boolean => isLocalUrl(url) && /^unix|:2379\/?$/i.test(url)
