import { type ELDHistogram, monitorEventLoopDelay } from 'node:perf_hooks'
import { type Access, actorOf, type Caller, limitedOperator, limitedReader } from '../../access'
import type { ConfigurationStatus, DemoStep, Grant } from '../../contract'
import { mayUnseal } from '../../contract/access/permissions'
import { AppError } from '../../core/errors'
import { steadyClock } from '../../core/time/steadyClock'
import type { AuditWebhook, Connector, LiveEtcd, RedactedCluster, SealOpener } from '../../history/common/scope'
import { Admission } from '../../http/admission'
import type { HostPolicy } from '../../http/hostPolicy'
import { SharedAnswers } from '../../http/sharedAnswers'
import { LiveHub } from '../../live'
import type { AuditStore } from '../../store'
import type { FilePolicy } from '../../store/interfaces/effectivePolicy'
import type { OperatorWriter } from '../../store/interfaces/operator'
import type { StoreReader } from '../../store/store'
import type { ServerStores } from '../../store/threads/serverStores'
import type { NotifyAccess, WriteScope } from '../common/writeScope'
import { RequestCounts } from './requestCounts'

/** The dependencies of route handlers. */
export interface ServerContextInput {
  readonly reader: StoreReader
  /** Cancels a request's reads when it is aborted or too slow. Absent if the reader runs in this thread. */
  readonly cancellable?: ServerStores['cancellable']
  /** Answers a request with JSON in another thread. It is used when the request has met a large value. */
  readonly answerElsewhere?: (
    request: { name: string; input: object; caller: Caller },
    signal: AbortSignal,
  ) => Promise<string>
  readonly operator: OperatorWriter
  readonly notify: NotifyAccess
  readonly sealOpener?: SealOpener
  /** Absent if this process does not accept audit events. */
  readonly audit?: AuditStore
  readonly webhook?: AuditWebhook
  readonly access: Access
  readonly etcd?: LiveEtcd
  readonly connector?: Connector
  readonly version: string
  readonly startedAtMs: number
  readonly settings: {
    /** The URL for display, without credentials. */
    readonly databaseUrl: string
    readonly clusters: readonly ConfiguredClusterInfo[]
    /** The grants in the configuration file. */
    readonly groups?: readonly Grant[]
    readonly demoStep?: () => DemoStep | undefined
  }
  /** Returns the result of the last configuration reload. Absent if this process cannot reload. */
  readonly configuration?: () => ConfigurationStatus
  /** The host names that requests may use. Defaults to the loopback names. */
  readonly names?: HostPolicy
}

/** The parts of a cluster's configuration that are safe to show to users. */
export interface ConfiguredClusterInfo extends RedactedCluster {
  readonly name: string
  /** The endpoint URLs, without credentials. */
  readonly endpoints: readonly string[]
  /** The retention policy from the configuration file, if it sets one. */
  readonly retention?: FilePolicy | undefined
}

export interface ServerContext extends ServerContextInput {
  /** Delivers commit notifications to the event streams. It starts with the first subscriber. */
  readonly live: LiveHub
  readonly requests: RequestCounts
  readonly admission: Admission
  readonly answers: SharedAnswers
  readonly loopDelay: ELDHistogram
}

/** The dependencies of one request. Reads follow the caller's permissions, and writes use the caller's name. */
export interface RequestContext extends ServerContext {
  readonly caller: Caller
  /** Whether the caller still has the same permissions. Long-running responses check this periodically. */
  readonly isStillAuthorized: () => Promise<boolean>
}

export const loopSampleMs = 100

let provided: ServerContext | null = null

/** Called once by the composition root, after the database is open and migrated. Returns a cleanup function. */
export function provideServerContext(input: ServerContextInput): () => void {
  const loopDelay = monitorEventLoopDelay({ resolution: loopSampleMs })
  loopDelay.enable()
  const serverContext: ServerContext = {
    ...input,
    live: new LiveHub(input.reader),
    requests: new RequestCounts(),
    admission: new Admission(),
    answers: new SharedAnswers(steadyClock),
    loopDelay,
  }
  provided = serverContext
  const stopListening = input.reader.onCommit(() => serverContext.answers.end())
  return () => {
    stopListening()
    loopDelay.disable()
    serverContext.live.close()
    if (provided === serverContext) provided = null
  }
}

/** Applies a reloaded configuration to later requests. Open streams stay connected. */
export function updateServerContext(
  changed: Pick<ServerContextInput, 'reader' | 'sealOpener' | 'audit' | 'notify' | 'settings' | 'answerElsewhere'>,
): void {
  Object.assign(serverContext(), changed).answers.end()
}

export function serverContextIfProvided(): ServerContext | null {
  return provided
}

/** Throws UNREACHABLE (503) if no context is provided, as during shutdown. */
export function serverContext(): ServerContext {
  if (provided === null) {
    throw new AppError(
      'UNREACHABLE',
      'The database is not open in this process. Start etcdscope with npm start or npm run dev.',
    )
  }
  return provided
}

export function createRequestContext(
  context: ServerContext,
  caller: Caller,
  isStillAuthorized: RequestContext['isStillAuthorized'],
): RequestContext {
  return {
    ...context,
    reader: limitedReader(context.reader, caller),
    operator: limitedOperator(context.operator.as(actorOf(caller)), context.reader, caller),
    caller,
    isStillAuthorized,
  }
}

export function scopeOf(context: RequestContext, signal?: AbortSignal): WriteScope {
  const { reader, operator, notify, access, etcd, caller, version, settings } = context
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
    externalUrl: notify.settings.externalUrl,
    filePolicies: Object.fromEntries(policies),
    redacted,
    configured: { clusters: Object.keys(redacted), groups: settings.groups ?? [] },
    reports: context.audit,
    webhook: context.webhook,
    connector: context.connector,
    demoStep: settings.demoStep?.(),
    seals:
      context.sealOpener && mayUnseal(caller) ? { ...context.sealOpener, record: operator.recordUnsealing } : undefined,
    sealHasPath: context.sealOpener?.hasPath,
  }
}
