import { storagePrefix } from '../../../lib/kubernetes'
import { until } from '../until'
import type { ApiRecording } from './apiRecording'
import { ApiserverModel } from './apiserverModel'
import type { FakeApiserver } from './fakeApiserver'

/** The kind of each captured watch stream, by API path. */
const kinds: Readonly<Record<string, string>> = {
  '/api/v1/configmaps': 'ConfigMap',
  '/api/v1/events': 'Event',
  '/api/v1/pods': 'Pod',
  '/api/v1/services': 'Service',
  '/apis/apps/v1/daemonsets': 'DaemonSet',
  '/apis/apps/v1/deployments': 'Deployment',
  '/apis/apps/v1/replicasets': 'ReplicaSet',
  '/apis/apps/v1/statefulsets': 'StatefulSet',
}

export function prefixOfPath(path: string): string {
  const parts = path.split('/')
  const [group, plural] = parts[1] === 'api' ? ['', parts[3] ?? ''] : [parts[2] ?? '', parts[4] ?? '']
  return storagePrefix('/registry', { group, plural })
}

export function recordedModel(streams: ReadonlyMap<string, readonly string[]>): ApiserverModel {
  const model = new ApiserverModel()
  for (const [path, lines] of streams) {
    model.serve({ path, kind: kinds[path] ?? '', namespaced: true })
    model.load(path, lines)
  }
  return model
}

/**
 * Waits until every resource is recorded up to `revision`. Once all watches are open, the server sends a bookmark. The
 * bookmark tells the collector that no delayed event is still to come.
 */
export async function waitForAllResources(server: FakeApiserver, { writer, cluster }: ApiRecording, revision: bigint) {
  await until('every watch to be open', () => server.openWatches.length === server.model.kinds.size)
  server.bookmark()
  await until(
    'every resource to be recorded',
    async () => {
      const cursors = [...(await writer.resourceCursors(cluster, 1)).values()]
      return cursors.length === server.model.kinds.size && cursors.every((at) => at.revision >= revision)
    },
    240_000,
  )
}
