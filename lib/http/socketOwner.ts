import { accessSync, constants, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { isIPv4, type Socket } from 'node:net'
import { endianness } from 'node:os'
import {
  hasSshSession,
  isHeldByProxy,
  isHeldVisibly,
  type Processes,
  processesOf,
  seesAllProcesses,
} from './proxyProcess'

/** Finds the Unix account at the other end of a loopback connection, in the socket tables of Linux (ADR 0130). */

/** Returns the UID of this process, or null if the tables cannot tell it from other accounts. */
export function provableUid(): number | null {
  const read = (path: string) => readFileSync(path, 'latin1')
  try {
    accessSync('/proc/net/tcp', constants.R_OK)
    const uid = process.getuid?.() ?? null
    // A user namespace shows every account that it does not map as the overflow UID.
    const mapsAll = / 4294967295\s*$/.test(read('/proc/self/uid_map'))
    if (!mapsAll && uid === Number(read('/proc/sys/kernel/overflowuid'))) return null
    return uid
  } catch {
    return null
  }
}

type Connection = Pick<Socket, 'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort' | 'write' | 'writable'>

/** `proxy` and `unseen` are sockets of our own account. The process of an unseen one can be a proxy in another container. */
type Owner = number | 'proxy' | 'unseen' | null

/** The kernel prints a table in pieces, and can skip a row if another socket closes in between. */
const maxSearches = 3

/**
 * Returns a function that resolves to the UID of a connection's client, or to null if it is unknown.
 * Each connection is looked up once, and connections that arrive together share one read.
 */
export function createSocketOwners(read = (path: string) => readFile(path, 'latin1'), seesAll = seesAllProcesses()) {
  const ownUid = process.getuid?.() ?? -1
  // A machine without IPv6 has no table for it.
  const table = (path: string) => sharedRead(() => read(path).catch(() => ''))
  const ipv4 = table('/proc/net/tcp')
  const ipv6 = table('/proc/net/tcp6')
  const ownProcesses = sharedRead(async () => processesOf(ownUid))
  const owners = new WeakMap<Connection, Promise<Owner>>()

  async function search({ remoteAddress = '', remotePort = 0, localAddress = '', localPort = 0 }: Connection) {
    const client = bytesOf(remoteAddress)
    const server = bytesOf(localAddress)
    if (client === null || server === null) return null
    const row = (from: number) => `${column(client.slice(from), remotePort)} ${column(server.slice(from), localPort)}`
    // A client can reach an IPv4 address through an IPv6 socket, as Java does.
    return (remoteAddress === '::1' ? null : rowOf(await ipv4(), row(12))) ?? rowOf(await ipv6(), row(0))
  }

  async function hasVisibleHolder(inode: string, processes: Processes, ownPort = 0): Promise<boolean> {
    if (isHeldVisibly(inode, processes)) return true
    // An SSH session hides its sockets. So does a proxy in another container, but that one also accepts connections.
    if (!hasSshSession(processes)) return false
    const serving = servingSocketsOf(`${await ipv4()}${await ipv6()}`, ownUid, ownPort)
    return serving.every((one) => isHeldVisibly(one, processes))
  }

  async function lookUp(socket: Connection): Promise<Owner> {
    for (let searches = 0; searches < maxSearches && socket.writable; searches++) {
      const row = await search(socket)
      if (row === null) continue
      const processes = row.uid === ownUid ? await ownProcesses() : null
      if (processes !== null && processes.proxies.length > 0) {
        const isProxy = isHeldByProxy(row.inode, processes)
        if (isProxy !== false) return isProxy ? 'proxy' : null
        // A proxy could have closed the socket just before it was searched.
        if ((await search(socket))?.inode !== row.inode) continue
      }
      if (processes !== null && !seesAll && !(await hasVisibleHolder(row.inode, processes, socket.localPort)))
        return 'unseen'
      // After a reset, the row can be that of a new connection from the same port.
      return (await isConnected(socket)) ? row.uid : null
    }
    return null
  }

  return (socket: Connection): Promise<Owner> => {
    const owner = owners.get(socket) ?? lookUp(socket)
    owners.set(socket, owner)
    return owner
  }
}

/** Runs one read at a time. A caller never gets a read that began before its call, which could lack its socket. */
function sharedRead<Result>(read: () => Promise<Result>): () => Promise<Result> {
  let running: Promise<unknown> = Promise.resolve()
  let next: Promise<Result> | null = null
  return () => {
    next ??= running.then(() => {
      next = null
      const result = read()
      running = result.catch(() => {})
      return result
    })
    return next
  }
}

/** Only an established socket (state 01) counts. A closed one stays in the table with UID 0. */
function rowOf(table: string, addresses: string): { uid: number; inode: string } | null {
  const start = table.indexOf(`: ${addresses} 01 `)
  if (start < 0) return null
  const [, , , , , , , uid, , inode] = table.slice(start, table.indexOf('\n', start)).split(/ +/)
  return inode === undefined || inode === '0' ? null : { uid: Number(uid), inode }
}

/**
 * Returns the inodes of the sockets on which an account listens (state 0A), or that it has accepted. The workers of
 * nginx accept on a socket of root, while sshd accepts as root.
 */
function servingSocketsOf(tables: string, account: number, exceptPort: number): string[] {
  const rows = tables.split('\n').map((row) => {
    const [, local = '', , state, , , , uid, , inode = '0'] = row.trim().split(/ +/)
    return { port: Number.parseInt(local.slice(-4), 16), state, uid: Number(uid), inode }
  })
  const ports = new Set(rows.flatMap(({ state, port }) => (state === '0A' && port !== exceptPort ? port : [])))
  return rows.flatMap(({ port, uid, inode }) => (uid === account && ports.has(port) && inode !== '0' ? inode : []))
}

/** An empty write sends nothing, but fails after a reset that Node.js has not read yet. */
function isConnected(socket: Connection): Promise<boolean> {
  return new Promise((resolve) => (socket.writable ? socket.write('', (error) => resolve(!error)) : resolve(false)))
}

/** Returns the 16 bytes of an address in IPv6 form, or null for an IPv6 address that is not loopback. */
function bytesOf(address: string): number[] | null {
  if (address === '::1') return [...Array(15).fill(0), 1]
  const plain = address.replace(/^::ffff:/, '')
  return isIPv4(plain) ? [...Array(10).fill(0), 0xff, 0xff, ...plain.split('.').map(Number)] : null
}

/** The tables print an address as 32-bit words in the byte order of the machine. */
function column(address: readonly number[], port: number): string {
  const words = endianness() === 'LE' ? Buffer.from(address).swap32() : Buffer.from(address)
  return `${words.toString('hex')}:${port.toString(16).padStart(4, '0')}`.toUpperCase()
}
