// @module-tag slow
// @module-tag accounts

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, it, onTestFinished } from 'vitest'
import { isHeldByProxy, processesOf } from '@/lib/http/proxyProcess'

const uid = 4_244

/** Starts a program of the account, and returns the inode of its socket. One that begins as root hides its files. */
async function socketOf(name: string, beginsAsRoot = false) {
  const script = `process.title = '${name}'; process.setgid(${uid}); process.setuid(${uid})
    const server = net.createServer().listen(0, '127.0.0.1', () => console.log(fs.fstatSync(server._handle.fd).ino))`
  const account = beginsAsRoot ? {} : { uid, gid: uid }
  const child = spawn(process.execPath, ['--eval', script], { ...account, cwd: '/', env: {} })
  onTestFinished(async () => void (child.kill() && (await once(child, 'exit'))))
  return String(await once(child.stdout, 'data')).trim()
}

/** Root could read every process, so this asks with the rights of the account. */
function areHeldByProxy(...inodes: string[]) {
  process.setegid(uid)
  process.seteuid(uid)
  try {
    return inodes.map((inode) => isHeldByProxy(inode, processesOf(uid)))
  } finally {
    process.seteuid(0)
    process.setegid(0)
  }
}

it('takes the hidden socket of an SSH session for a tunnel beside a proxy that can be read', async () => {
  const sockets = [await socketOf('nginx'), await socketOf('curl'), await socketOf('sshd', true)]
  expect(areHeldByProxy(...sockets)).toEqual([true, false, false])
})

it('does not know who holds a hidden socket if a proxy hides its own', async () => {
  const sockets = [await socketOf('haproxy', true), await socketOf('curl'), await socketOf('sshd', true)]
  expect(areHeldByProxy(...sockets)).toEqual([null, false, null])
})
