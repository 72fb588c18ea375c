import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { onTestFinished } from 'vitest'

/** Mounts a file system of its own until the test ends. The test needs the tag `mount`. */
export function smallDisk(mib: number) {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-disk-'))
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${mib}m`, 'tmpfs', folder])
  onTestFinished(() => {
    execFileSync('umount', ['--lazy', folder])
    rmSync(folder, { recursive: true })
  })
  const other = path.join(folder, 'other')
  return {
    folder,
    databaseUrl: `file:${path.join(folder, 'etcdscope.db')}`,
    /** Takes every free block, as another program would. */
    fill() {
      try {
        for (;;) appendFileSync(other, Buffer.alloc(2 ** 20))
      } catch (error) {
        if (error.code !== 'ENOSPC') throw error
      }
    },
    free: () => rmSync(other),
  }
}
