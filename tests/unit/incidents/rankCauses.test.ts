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
