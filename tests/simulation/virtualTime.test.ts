import { readFile } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { installVirtualTime } from './support/virtualTime'

it.each([
  ['an import', () => import('./support/virtualTime')],
  ['a file', () => readFile(new URL(import.meta.url))],
])('does not advance while the process waits for %s', async (_name, wait) => {
  const time = installVirtualTime({ startMs: 0, random: () => 0 })
  const repeat = async () => {
    for (let i = 0; i < 50; i++) await wait()
  }
  try {
    setInterval(() => undefined, 1000)
    await time.run(repeat(), 3_600_000)
    expect(time.elapsedMs()).toBe(0)
  } finally {
    time.end()
  }
})
