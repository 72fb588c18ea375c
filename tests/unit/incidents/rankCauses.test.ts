import { expect, it } from 'vitest'
import { detectorOf } from '@/lib/incidents/detectors'
import { rankCauses } from '@/lib/incidents/rankCauses'

const finding = (kind: string, score: number, opens: string | null, toMs: number) => {
  return { kind, detector: detectorOf[kind], members: ['m0'], score, opens, fromMs: 0, toMs }
}

it.each([
  ['was brief', null, 5_000, 'client-tls'],
  ['lasts', 'warning', 90_000, 'member-stopped'],
])('ranks a stop that %s against a lasting fault', (_, opens, toMs, first) => {
  const findings = [finding('member-stopped', 0.99, opens, toMs), finding('client-tls', 0.9, 'critical', 90_000)]
  expect(rankCauses(findings, { fromMs: 0, toMs: 90_000 })[0].kind).toBe(first)
})

it.each([
  ['cpu-starvation', 'stays down', 60_000, 'm1'],
  ['member-down', 'stays down', 60_000, 'm1'],
  ['member-down', 'is back as soon', 20_000, 'm0'],
])('after a brief pause (%s), another member that %s decides the first cause', (kind, _, toMs, first) => {
  const failure = { ...finding('member-down', 0.65, 'warning', toMs), members: ['m1'], fromMs: 11_000 }
  const causes = rankCauses([finding(kind, 0.99, 'info', 8_000), failure], { fromMs: 0, toMs })
  expect(causes.map(({ members }) => members[0])).toEqual([first, first === 'm0' ? 'm1' : 'm0'])
})
