import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'

/**
 * Finds the process behind a socket of our own account. A proxy that forwards TCP, or adds no header, sends the
 * same bytes as its client, so only the name of its process shows it (ADR 0130).
 */

/** Linux keeps the first 15 characters of a name. */
const proxyName =
  /^(?:nginx|openresty|haproxy|caddy|traefik|envoy|httpd|apache2|lighttpd|squid|stunnel\d?|ghostunnel|socat|rinetd|redir|systemd-socket-|frpc|ngrok|cloudflared|tailscaled)\n$/
const sshName = /^(?:sshd|sshd-session|dropbear)\n$/

/** Returns null if a process has ended, or hides its files because it has gained or dropped privileges. */
function orNull<Result>(read: () => Result): Result | null {
  try {
    return read()
  } catch {
    return null
  }
}

/** The kernel gives the first PID namespace this fixed number. Every other one, as in a container, sees only a part. */
const hostNamespace = 'pid:[4026531836]'

export const seesAllProcesses = (): boolean => orNull(() => readlinkSync('/proc/self/ns/pid')) === hostNamespace

interface Process {
  readonly name: string
  /** The targets of its descriptors, or null if it hides them. They are read once, for all waiting connections. */
  files(): ReadonlySet<string | null> | null
}

export interface Processes {
  readonly proxies: readonly Process[]
  readonly others: readonly Process[]
}

/** Lists the processes of an account. These files are in memory, so an asynchronous read would only be slower. */
export function processesOf(uid: number): Processes {
  const proxies: Process[] = []
  const others: Process[] = []
  for (const pid of readdirSync('/proc')) {
    if (!/^\d+$/.test(pid) || orNull(() => statSync(`/proc/${pid}`).uid) !== uid) continue
    const name = orNull(() => readFileSync(`/proc/${pid}/comm`, 'latin1')) ?? ''
    const kind = proxyName.test(name) ? proxies : others
    let files: ReturnType<Process['files']> | undefined
    kind.push({ name, files: () => (files ??= filesOf(pid)) })
  }
  return { proxies, others }
}

function filesOf(pid: string): ReturnType<Process['files']> {
  // Root in a container can list descriptors whose targets it cannot read.
  if (orNull(() => readlinkSync(`/proc/${pid}/exe`)) === null) return null
  const targetOf = (fd: string) => orNull(() => readlinkSync(`/proc/${pid}/fd/${fd}`))
  return orNull(() => new Set(readdirSync(`/proc/${pid}/fd`).map(targetOf)))
}

const holds = ({ files }: Process, inode: string): boolean | null => files()?.has(`socket:[${inode}]`) ?? null

export const isHeldVisibly = (inode: string, { proxies, others }: Processes): boolean =>
  [...others, ...proxies].some((one) => holds(one, inode))

/** Whether the account has an SSH session that hides its files, and so can hold the socket of an `ssh -L`. */
export const hasSshSession = ({ others }: Processes): boolean =>
  others.some(({ name, files }) => sshName.test(name) && files() === null)

/** Returns null if a proxy hides its sockets, and no other process is seen to hold this one. */
export function isHeldByProxy(inode: string, { proxies, others }: Processes): boolean | null {
  const byProxies = proxies.map((one) => holds(one, inode))
  if (byProxies.includes(true)) return true
  return byProxies.includes(null) && !others.some((one) => holds(one, inode)) ? null : false
}
