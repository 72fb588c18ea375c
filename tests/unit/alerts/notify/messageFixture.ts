import { createDeliver } from '@/lib/alerts/notify/deliver'
import type { NotifiedAlert } from '@/lib/alerts/notify/notification'

export const firedMs = Date.parse('2026-03-01T03:20:20Z')
export const externalUrl = 'https://scope.example'

export const alertOf = (id: string, overrides: Partial<NotifiedAlert> = {}): NotifiedAlert => ({
  id,
  fingerprint: id,
  rule: 'Custom',
  cluster: 'prod',
  severity: 'warning',
  firing: true,
  labels: {},
  annotations: {},
  summary: `prod: ${id} failed`,
  value: 1,
  threshold: 0,
  comparison: '>',
  unit: '',
  startsMs: firedMs,
  endsMs: null,
  runbookUrl: null,
  acknowledged: null,
  ...overrides,
})

export const changeOf = (id: string, author: string, secondsAgo: number, overrides: Partial<NotifiedAlert> = {}) =>
  alertOf(id, {
    summary: `prod: Custom: ${author} changed ConfigMap shop/${id}`,
    labels: { resource: 'configmaps', namespace: 'shop', name: id },
    changeId: id,
    change: { id, number: 1, atMs: firedMs - secondsAgo * 1_000, atSource: 'observed', author },
    ...overrides,
  })

export const deliveryOf = (alerts: NotifiedAlert[]) => ({
  key: 'k',
  externalUrl,
  notification: {
    reason: 'firing' as const,
    groupKey: 'g',
    groupLabels: {},
    stillFiring: true,
    firingSeverities: [],
    alerts,
  },
})

export const deliver = createDeliver({
  check: () => true,
  resolve: async () => [{ address: '127.0.0.1', family: 4 }],
  timeoutMs: 60_000,
  nowMs: () => firedMs,
  ca: null,
})
