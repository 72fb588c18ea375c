import type { LogLine } from '../contract/clusters/etcdLog'
import { formatBytes, formatDuration } from './units'

/** Describes the typed fields of a log line, such as `took 1.2 s, range /registry/pods/, 48 MiB`. */
export function logFacts({ message, fields }: Pick<LogLine, 'message' | 'fields'>): string {
  const { tookMs, waitMs, driftMs, operation, key, responseCount, responseBytes, requestBytes } = fields
  const bytes = Math.max(responseBytes ?? 0, requestBytes ?? 0, fields.bytes ?? 0)
  // Omit a value that the message already contains, as messages in the text log formats do.
  const named = (name: string, value: string | undefined) => value && !message.includes(value) && `${name}${value}`
  const target = fields.isKeyHidden ? '(key hidden)' : key === '' ? '(all keys)' : key
  // For a heartbeat, etcd logs only the time by which it missed its deadline.
  const took = message.includes('heartbeat on time') ? 'late by' : 'took'
  return [
    tookMs !== undefined && `${took} ${formatDuration(tookMs)}`,
    !!waitMs && `waited ${formatDuration(waitMs)} for Raft`,
    driftMs !== undefined && `drift ${formatDuration(driftMs)}`,
    [operation, target].filter((part) => part).join(' '),
    fields.isRange && responseCount !== undefined && `${responseCount} ${responseCount === 1 ? 'key' : 'keys'}`,
    bytes > 0 && formatBytes(bytes),
    named('from ', fields.remote),
    named('user ', fields.user),
    named('peer ', fields.peer),
    named('signal ', fields.signal),
    named('alarm ', fields.alarm),
    named('version ', fields.version),
    named('revision ', fields.revision),
    named('error: ', fields.error),
  ]
    .filter((part) => part)
    .join(', ')
}

export const logText = (line: Pick<LogLine, 'message' | 'fields'>): string =>
  [line.message, logFacts(line)].filter((part) => part !== '').join(': ')
