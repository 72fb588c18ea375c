import type { ObjectStore } from '../kube/objectStore'
import type { AuditLog, DemoRequest } from './auditLog'
import { kubectl, person, type Requester } from './requester'

/** Simulates requests that write nothing, such as excessive Pod lists, Secret reads and denied requests. */

const exporter: Requester = {
  user: 'system:serviceaccount:monitoring:pod-exporter',
  groups: ['system:serviceaccounts', 'system:authenticated'],
  agent: 'pod-exporter/0.3.1',
  from: '10.20.1.9',
}
const builder: Requester = { ...exporter, user: 'system:serviceaccount:ci:builder', agent: 'deploy-bot/2.0' }

interface PeriodicRequest {
  readonly everyMs: number
  build(objects: ObjectStore): DemoRequest
}

const pods = { resource: 'pods', group: '' }
const periodicRequests: readonly PeriodicRequest[] = [
  {
    everyMs: 15_000,
    build: () => ({ ...pods, by: exporter, verb: 'list', uri: '/api/v1/pods', code: 200, tookMs: 18 }),
  },
  {
    everyMs: 400_000,
    build: () => ({
      by: builder,
      verb: 'create',
      resource: 'deployments',
      group: 'apps',
      namespace: 'data',
      code: 403,
      tookMs: 1,
      uri: '/apis/apps/v1/namespaces/data/deployments',
    }),
  },
  {
    everyMs: 700_000,
    build(objects) {
      const secret = objects.list('Secret')[0]?.metadata
      const named = { namespace: secret?.namespace, name: secret?.name }
      return { ...named, by: person('ben', kubectl), verb: 'get', resource: 'secrets', group: '', code: 200, tookMs: 3 }
    },
  },
  {
    everyMs: 1_500_000,
    build(objects) {
      const pod = objects.list('Pod')[0]?.metadata
      const uri = `/api/v1/namespaces/${pod?.namespace}/pods/${pod?.name}/exec?command=sh&stdin=true&tty=true`
      const named = { namespace: pod?.namespace, name: pod?.name, subresource: 'exec' }
      return { ...pods, ...named, by: person('ada', kubectl), verb: 'create', uri, code: 101, tookMs: 9_000 }
    },
  },
]

export function createReaders(log: AuditLog, objects: ObjectStore, nowMs: () => number): { step(): void } {
  const startedMs = nowMs()
  const dueMs = periodicRequests.map(({ everyMs }) => startedMs + everyMs / 4)
  return {
    step() {
      for (const [index, { everyMs, build: ask }] of periodicRequests.entries()) {
        if (nowMs() < (dueMs[index] ?? 0)) continue
        dueMs[index] = nowMs() + everyMs
        if (objects.list('Secret').length > 0) log.add(ask(objects))
      }
    },
  }
}
