import { spawnSync } from 'node:child_process'
import { closeSync, openSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { temporaryFolder } from '../store/testDatabase'

const script = new URL('../../../scripts/limitAllocator.mjs', import.meta.url)
/** Elsewhere, the process must go on unchanged. */
const limit = process.platform === 'linux' && 'execve' in process ? '2' : null

function start(args: string[], env: Record<string, string> = {}, descriptors: number[] = []) {
  const program = path.join(temporaryFolder(), 'program.mjs')
  writeFileSync(
    program,
    `import { readFileSync } from 'node:fs'
    import { limitAllocator } from '${script}'
    const args = process.argv.slice(2)
    limitAllocator(args)
    const { pid, env, execArgv } = process
    console.log(JSON.stringify({ pid, args, execArgv, input: readFileSync(0, 'utf8'), limit: env.MALLOC_ARENA_MAX ?? null }))
    process.exitCode = 7`,
  )
  const options = { env, input: 'typed', encoding: 'utf8', stdio: ['pipe', 'pipe', 'pipe', ...descriptors] } as const
  const { pid, status, stdout, stderr } = spawnSync(process.execPath, ['--no-deprecation', program, ...args], options)
  const seen = JSON.parse(stdout)
  expect({ ...seen, status, stderr }).toMatchObject({
    pid,
    args,
    execArgv: ['--no-deprecation'],
    input: 'typed',
    status: 7,
    stderr: '',
  })
  return seen.limit
}

it('limits the allocator of the service, which keeps its process ID, arguments, input and exit code', () => {
  expect([start([]), start(['connect', 'two words']), start(['--context', 'prod'])]).toEqual([limit, limit, limit])
})

it("leaves alone a short command, the user's own limit and a service that was given a file descriptor", () => {
  expect(start(['changes'])).toBeNull()
  expect(start(['serve'], { MALLOC_ARENA_MAX: '8' })).toBe('8')
  expect(start(['serve'], { KUBECONFIG: '/dev/fd/63' })).toBeNull()
  const lock = openSync(path.join(temporaryFolder(), 'lock'), 'w')
  expect(start(['serve'], {}, [lock])).toBeNull()
  closeSync(lock)
})
