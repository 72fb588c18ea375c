import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, it } from 'vitest'
import { requestOf } from '@/lib/audit/requestOf'
import { openAuditLog } from '@/lib/demo/audit/auditLog'
import { createReaders } from '@/lib/demo/audit/readers'
import { requestForWrite } from '@/lib/demo/audit/requestForWrite'
import { createDirector } from '@/lib/demo/story/director'
import { setupScript } from '@/lib/demo/story/script'
import { createDemoWorld } from '../../support/fakes/demoWorld'
import { temporaryFolder } from '../store/testDatabase'

describe('the demo’s audit log', () => {
  it('names the user of every object write, and includes read-only requests', async () => {
    const file = path.join(temporaryFolder(), 'audit.log')
    const log = openAuditLog(file, () => demo.world.nowMs())
    const demo = createDemoWorld(20260115, (write, written) => log.add(requestForWrite(write, written)))
    const readers = createReaders(log, demo.world.objects, demo.world.nowMs)
    const director = createDirector(demo.world, setupScript(0))
    for (let step = 0; step < 200; step++) {
      demo.pass(2_000)
      director.step()
      readers.step()
    }

    const requests = readFileSync(file, 'utf8')
      .trimEnd()
      .split('\n')
      .flatMap((line) => requestOf(JSON.parse(line)) ?? [])
    const ofObjects = demo.writes.filter(({ key }) => !key.startsWith('/registry/events/'))
    const writing = requests.filter(({ verb, code }) => !['get', 'list'].includes(verb) && code < 300)
    expect(writing.filter(({ code }) => code > 101)).toHaveLength(ofObjects.length)
    expect(requests.filter(({ user, agent }) => user === '' || agent === '')).toEqual([])

    const usersOf = (resource: string, verb: string) =>
      new Set(requests.filter((one) => one.resource === resource && one.verb === verb).map(({ user }) => user))
    expect(usersOf('replicasets', 'create')).toEqual(
      new Set(['system:serviceaccount:kube-system:deployment-controller']),
    )
    expect(usersOf('configmaps', 'create')).toEqual(
      new Set(['system:serviceaccount:argocd:argocd-application-controller']),
    )
    expect(usersOf('pods', 'list')).toEqual(new Set(['system:serviceaccount:monitoring:pod-exporter']))
    expect(requests.some(({ code }) => code === 403)).toBe(true)
  })

  it('rotates at its size limit and keeps the previous file', () => {
    const folder = temporaryFolder()
    const log = openAuditLog(path.join(folder, 'audit.log'), () => 0)
    const by = { user: 'ada', groups: [], agent: 'x'.repeat(1_000_000), from: '192.0.2.17' }
    for (let i = 0; i < 20; i++)
      log.add({ by, verb: 'get', resource: 'pods', group: '', name: String(i), code: 200, tookMs: 1 })
    const lengths = readdirSync(folder).map((name) => [name, readFileSync(path.join(folder, name)).length] as const)
    expect(lengths.map(([name]) => name)).toEqual(['audit-before.log', 'audit.log'])
    for (const [, length] of lengths) expect(length).toBeLessThan(9_000_000)
  })
})
