import type { Clock } from '../core/clock'
import { AppError } from '../core/errors'
import { withDeadline } from '../core/time/withDeadline'
import type { ApiClient } from './apiClient'
import { type ApiResource, pathOf } from './apiEvent'
import { StatusError } from './callFailure'
import { parseJson, revisionOf } from './parseObject'
import type { SameConnection } from './sharedConnections'

/** Two requests that show whether an API server can use etcd. A watch cannot, because the cache serves it (ADR 0070). */

interface ProbeContext {
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** The API server waits this long for etcd. By default, it would wait for a minute. */
const serverTimeoutS = 5
const readDeadlineMs = 6_000
/** `/readyz` has two checks of etcd, and each waits for two seconds. */
const checkDeadlineMs = 8_000
const failedCheck = /^\[-\]etcd(-readiness)? failed/m
const maxCheckBytes = 64 * 1024
const metadataOnly = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json'

/** Returns etcd's current revision. A list without a resourceVersion needs it, even if the cache supplies the objects. */
export async function readFromStorage(
  client: ApiClient,
  resource: ApiResource,
  context: ProbeContext,
): Promise<bigint> {
  const query = { limit: '1', timeout: `${serverTimeoutS}s` }
  const list = await withDeadline(context, readDeadlineMs, (signal) =>
    client.text(pathOf(resource), query, signal, metadataOnly).catch((error: unknown) => {
      // The usual message has the path, whose namespace not every viewer of the cluster's status may see.
      if (error instanceof StatusError) throw new AppError(error.code, `A list returned status ${error.status}.`)
      if (!signal.aborted) throw error
      throw new AppError('UNREACHABLE', `The apiserver did not respond within ${readDeadlineMs / 1000} s.`)
    }),
  )
  return revisionOf(parseJson(list, 'a list'))
}

/**
 * Returns the API server's own verdict on etcd. Every user may read `/readyz`, but not `/readyz/etcd`. The result is
 * unknown if anything else answers, such as a load balancer without a server.
 */
export async function storageCheck(client: ApiClient, context: ProbeContext): Promise<'passes' | 'fails' | 'unknown'> {
  try {
    await withDeadline(context, checkDeadlineMs, (signal) => client.text('/readyz', {}, signal, '*/*'))
    return 'passes'
  } catch (error) {
    const checks = error instanceof StatusError ? error.body() : ''
    if (failedCheck.test(checks)) return 'fails'
    return /^\[\+\]etcd ok/m.test(checks) ? 'passes' : 'unknown'
  }
}

/**
 * Whether the API server behind one connection has lost etcd. Its own check and a list of `path` must both fail,
 * because the check alone also fails if etcd is only slow.
 */
export async function hasLostStorage(
  connection: SameConnection,
  path: string,
  context: ProbeContext,
): Promise<boolean> {
  const checks = await withDeadline(context, checkDeadlineMs, async (signal) => {
    let body = ''
    for await (const chunk of (await connection.repeat('/readyz', '*/*', signal)) ?? []) {
      body += chunk
      if (body.length > maxCheckBytes) break
    }
    return body
  }).catch(() => '')
  if (!failedCheck.test(checks)) return false
  return withDeadline(context, readDeadlineMs, async (signal) => {
    const response = await connection.repeat(`${path}?limit=1&timeout=${serverTimeoutS}s`, metadataOnly, signal)
    response?.destroy()
    return response?.statusCode !== 200
  }).catch(() => true)
}
