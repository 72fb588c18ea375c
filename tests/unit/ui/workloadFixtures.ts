import type { Rollout, WorkloadHealth, WorkloadItem, WorkloadPod, WorkloadResponse } from '@/lib/contract'

/** Fixtures for a Deployment with one unfinished rollout. Each builder accepts overrides. */

export const END_MS = Date.parse('2026-03-10T14:02:00.000Z')
export const MINUTE_MS = 60_000
export const ago = (ms: number) => new Date(END_MS - ms).toISOString()

export function rollout(generation: string, overrides: Partial<Rollout> = {}): Rollout {
  return {
    generation,
    fromRevision: `10${generation}`,
    startedAt: ago(12 * MINUTE_MS),
    endedRevision: null,
    endedAt: null,
    convergedMs: null,
    outcome: 'in-progress',
    cause: 'template',
    manager: 'argocd',
    summary: 'image 2.32.0',
    podsReplaced: 4,
    failures: [],
    usualMs: 48_000,
    ratio: 15,
    ...overrides,
  }
}

export function item(name: string, overrides: Partial<WorkloadItem> = {}): WorkloadItem {
  return {
    kind: 'Deployment',
    group: 'apps',
    resource: 'deployments',
    namespace: 'shop',
    name,
    key: `/registry/deployments/shop/${name}`,
    desired: 6,
    current: 6,
    updated: 6,
    ready: 6,
    available: 6,
    generation: '42',
    observedGeneration: '42',
    status: 'Current',
    reason: null,
    message: null,
    health: 'Healthy',
    healthReason: null,
    healthMessage: null,
    healthSince: ago(60 * MINUTE_MS),
    insights: [],
    since: ago(60 * MINUTE_MS),
    usualConvergeMs: 48_000,
    revision: '5000',
    createdAt: ago(30 * 24 * 60 * MINUTE_MS),
    owner: null,
    lastRollout: null,
    steps: null,
    ...overrides,
  }
}

export const unhealthyItem = (
  name: string,
  health: WorkloadHealth,
  overrides: Partial<WorkloadItem> = {},
): WorkloadItem =>
  item(name, {
    health,
    healthReason: 'LessAvailable',
    available: 4,
    ready: 4,
    healthSince: ago(12 * MINUTE_MS),
    ...overrides,
  })

export function pod(name: string, overrides: Partial<WorkloadPod> = {}): WorkloadPod {
  return {
    namespace: 'shop',
    name,
    key: `/registry/pods/shop/${name}`,
    owner: { kind: 'ReplicaSet', name: 'checkout-5d8bf7c4' },
    node: 'node-1',
    from: ago(12 * MINUTE_MS),
    to: null,
    stretches: [
      { from: ago(12 * MINUTE_MS), to: ago(11 * MINUTE_MS), revision: '1043', phase: 'pending', reason: null },
      { from: ago(11 * MINUTE_MS), to: null, revision: '1044', phase: 'ready', reason: null },
    ],
    restarts: 0,
    status: 'Current',
    reason: null,
    message: null,
    ...overrides,
  }
}

const identity = {
  kind: 'Deployment',
  group: 'apps',
  resource: 'deployments',
  namespace: 'shop',
  name: 'checkout',
  key: '/registry/deployments/shop/checkout',
} as const

export function workloadResponse(overrides: Partial<WorkloadResponse> = {}): WorkloadResponse {
  return {
    ...identity,
    epoch: 1,
    revision: '5000',
    derivedThrough: '5000',
    current: unhealthyItem('checkout', 'InProgress'),
    deletedAt: null,
    timeline: [],
    truncated: false,
    rollouts: [rollout('42')],
    lastRolloutAt: null,
    converge: { count: 13, p50Ms: 48_000, p90Ms: 52_000, p99Ms: 60_000 },
    pods: [],
    podsTotal: 0,
    events: [],
    config: [],
    ownership: [],
    services: [],
    autoscaler: null,
    volumes: [],
    ...overrides,
  }
}
