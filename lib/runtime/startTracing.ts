import { type Environment, readChoice, readFlag, readText } from '../config/environment'
import { systemClock } from '../core/clock'
import type { LoggingProcess } from '../core/log'

const protocols = ['http/protobuf', 'http/json', 'grpc'] as const

/**
 * Exports this process's spans if an OTLP endpoint is configured. Otherwise, the OpenTelemetry packages are not loaded.
 * Returns a function that flushes the remaining spans.
 */
export async function startTracing(process: LoggingProcess, env: Environment): Promise<() => Promise<void>> {
  const endpoint = readText(env, 'OTEL_EXPORTER_OTLP_TRACES_ENDPOINT') ?? readText(env, 'OTEL_EXPORTER_OTLP_ENDPOINT')
  if (endpoint === null || readFlag(env, 'OTEL_SDK_DISABLED') || readText(env, 'OTEL_TRACES_EXPORTER') === 'none') {
    return async () => {}
  }
  const protocol =
    readChoice(env, 'OTEL_EXPORTER_OTLP_TRACES_PROTOCOL', protocols) ??
    readChoice(env, 'OTEL_EXPORTER_OTLP_PROTOCOL', protocols) ??
    'http/protobuf'
  const end = await (await import('./openTelemetry')).startSpanExport(process, protocol)
  // An unresponsive OpenTelemetry collector must not block shutdown.
  return () => Promise.race([end().catch(() => {}), systemClock.sleep(flushTimeoutMs)])
}

const flushTimeoutMs = 1_000
