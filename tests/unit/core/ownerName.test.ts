import { spawnSync } from 'node:child_process'
import { readlinkSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { isOwnerGone, ownerName } from '@/lib/core/system/ownerName'

describe('lease owner names', () => {
  it('generates a different name each time', () => {
    expect(ownerName()).not.toBe(ownerName())
  })

  it('reports a running owner as alive', () => {
    expect(isOwnerGone(ownerName())).toBe(false)
  })

  it('reports an owner as gone after its local process has exited', () => {
    const ended = spawnSync(process.execPath, ['-e', '']).pid
    expect(isOwnerGone(ownerName().replace(`:${process.pid}:`, `:${ended}:`))).toBe(true)
  })

  // Other systems have no PID namespaces.
  if (process.platform === 'linux') {
    it('never reports an owner in another PID namespace as gone', () => {
      const [namespace] = /\d+/.exec(readlinkSync('/proc/self/ns/pid'))
      expect(isOwnerGone(ownerName().replace(namespace, '1'), () => false)).toBe(false)
    })
  }

  it.each([
    ['another machine', 'elsewhere/0123abcd:1:00000000'],
    ['an unreadable name', 'somebody'],
  ])('never reports an owner as gone with %s', (_, owner) => {
    expect(isOwnerGone(owner, () => false)).toBe(false)
  })
})
