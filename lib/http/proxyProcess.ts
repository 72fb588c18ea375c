import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'

/**
 * Finds out whether a socket of our own account belongs to a proxy. One that forwards TCP, or adds no header, sends the
 * same bytes as its client, so only the name of its process shows it (ADR 0130).
 */

/** Linux keeps the first 15 characters of a name. */
const proxyName =
  /^(?:nginx|openresty|haproxy|caddy|traefik|envoy|httpd|apache2|lighttpd|squid|stunnel\d?|ghostunnel|socat|rinetd|redir|systemd-socket-|frpc|ngrok|cloudflared|tailscaled)\n$/

/** Returns null if a process has ended, or hides its files because it has gained or dropped privileges. */
function orNull<Result>(read: () => Result): Result | null {
  try {
    return read()
  } catch {
    return null
  }
}

/** Lists the processes of an account. These files are in memory, so an asynchronous read would only be slower. */
export function processesOf(uid: number) {
  const proxies: string[] = []
  const others: string[] = []
  for (const pid of readdirSync('/proc')) {
    if (!/^\d+$/.test(pid) || orNull(() => statSync(`/proc/${pid}`).uid) !== uid) continue
    const name = orNull(() => readFileSync(`/proc/${pid}/comm`, 'latin1')) ?? ''
    const kind = proxyName.test(name) ? proxies : others
    kind.push(pid)
  }
  return { proxies, others }
}

function holds(pid: string, inode: string): boolean | null {
  const isSocket = (fd: string) => orNull(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) === `socket:[${inode}]`
  // Root in a container can list descriptors whose targets it cannot read.
  if (orNull(() => readlinkSync(`/proc/${pid}/exe`)) === null) return null
  return orNull(() => readdirSync(`/proc/${pid}/fd`).some(isSocket))
}

/** Returns null if a proxy hides its sockets, and no other process is seen to hold this one. */
export function isHeldByProxy(inode: string, { proxies, others }: ReturnType<typeof processesOf>): boolean | null {
  const byProxies = proxies.map((pid) => holds(pid, inode))
  if (byProxies.includes(true)) return true
  return byProxies.includes(null) && !others.some((pid) => holds(pid, inode)) ? null : false
}
