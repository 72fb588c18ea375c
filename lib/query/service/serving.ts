import { type IntervalHistogram, monitorEventLoopDelay } from 'node:perf_hooks'
import { type Access, actorOf, type Caller, limitedOperator, limitedReader } from '../../access'
import type { ConfigurationStatus, Grant, RetentionPolicy } from '../../contract'
import { ScopeError } from '../../core/errors'
import { steadyClock } from '../../core/steadyClock'
import { Admission } from '../../http/admission'
import type { HostPolicy } from '../../http/ownNames'
import { LiveHub } from '../../live'
import type { AuditStore } from '../../store'
import type { OperatorWriter } from '../../store/operator'
import type { RecordReader } from '../../store/store'
import type { ServerStores } from '../../store/threads/serverStores'
import type { AuditWebhook, EtcdNow, NotifyAccess, RedactedCluster, WriteScope } from '../common/scope'
import { RequestCounts } from './requestCounts'

/**
 * The dependencies of route handlers. The custom server and each route handler are separate bundles with their own
 * module instances, so they share this object through `globalThis`, under a registered symbol.
 */
export interface ServingInput {
  readonly reader: RecordReader
  /** Absent if the reader runs in this thread. */
  readonly cancellable?: ServerStores['cancellable']
  readonly operator: OperatorWriter
  readonly notify: NotifyAccess
  /** Absent if this process does not accept audit events. */
  readonly audit?: AuditStore
  readonly webhook?: AuditWebhook
  readonly access: Access
  readonly etcd?: EtcdNow
  readonly version: string
  readonly startedAtMs: number
  readonly settings: {
    /** For display. Credentials are removed. */
    readonly databaseUrl: string
    readonly clusters: readonly ServedCluster[]
    /** The grants in the configuration file. */
    readonly groups?: readonly Grant[]
  }
  /** Absent if this process cannot reload. */
  readonly configuration?: () => ConfigurationStatus
  /** The host names that requests may use. Defaults to the loopback names. */
  readonly names?: HostPolicy
}

/** The parts of a cluster's configuration that are safe to show to users. */
export interface ServedCluster extends RedactedCluster {
  readonly name: string
  /** Credentials are removed. */
  readonly endpoints: readonly string[]
  /** The policy in the configuration file. */
  readonly retention?: RetentionPolicy | undefined
}

export interface Serving extends ServingInput {
  /** Shared by all bundles. It starts with the first subscriber. */
  readonly live: LiveHub
  readonly requests: RequestCounts
  readonly admission: Admission
  readonly loopDelay: IntervalHistogram
}

/** The dependencies of one request. Reads follow the caller's permissions, and writes use the caller's name. */
export interface Served extends Serving {
  readonly caller: Caller
  /** Whether the caller still has the same permissions. Long-running responses check this periodically. */
  readonly isStillTheirs: () => Promise<boolean>
}

export const loopSampleMs = 100

const place = Symbol.for('etcdscope.serving')
const shared = globalThis as { [place]?: Serving }

/** Called once by the composition root, after the database is open and migrated. Returns a cleanup function. */
export function provideServing(input: ServingInput): () => void {
  const loopDelay = monitorEventLoopDelay({ resolution: loopSampleMs })
  loopDelay.enable()
  const serving: Serving = {
    ...input,
    live: new LiveHub(input.reader),
    requests: new RequestCounts(),
    admission: new Admission(),
    loopDelay,
  }
  shared[place] = serving
  return () => {
    loopDelay.disable()
    serving.live.close()
    if (shared[place] === serving) delete shared[place]
  }
}

/** Applies a reloaded configuration to later requests. Open streams stay connected. */
export function updateServing(changed: Pick<ServingInput, 'reader' | 'audit' | 'notify' | 'settings'>): void {
  Object.assign(serving(), changed)
}

export function servingIfProvided(): Serving | null {
  return shared[place] ?? null
}

/** Throws UNREACHABLE (503) if no context was provided, as under a plain `next dev`. */
export function serving(): Serving {
  const provided = shared[place]
  if (!provided) {
    throw new ScopeError(
      'UNREACHABLE',
      'The database is not open in this process. Start etcdscope with npm start or npm run dev.',
    )
  }
  return provided
}

export function servedTo(provided: Serving, caller: Caller, isStillTheirs: Served['isStillTheirs']): Served {
  return {
    ...provided,
    reader: limitedReader(provided.reader, caller),
    operator: limitedOperator(provided.operator.as(actorOf(caller)), provided.reader, caller),
    caller,
    isStillTheirs,
  }
}

export function scopeOf(provided: Served, signal?: AbortSignal): WriteScope {
  const { reader, operator, notify, access, etcd, caller, version, settings } = provided
  const policies = settings.clusters.flatMap(({ name, retention }) =>
    retention === undefined ? [] : [[name, retention]],
  )
  const redacted = Object.fromEntries(settings.clusters.map((cluster) => [cluster.name, cluster]))
  return {
    reader,
    operator,
    notify,
    access,
    etcd,
    caller,
    version,
    nowMs: steadyClock.nowMs(),
    signal,
    filePolicies: Object.fromEntries(policies),
    redacted,
    configured: { clusters: Object.keys(redacted), groups: settings.groups ?? [] },
    webhook: provided.webhook,
  }
}
