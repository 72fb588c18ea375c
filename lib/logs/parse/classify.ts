import type { LogFields } from '../../contract/clusters/etcdLog'
import type { LogKind } from '../../contract/clusters/logKinds'
import type { JsonObject } from '../../core/json/jsonObject'
import { goDurationMs } from '../../core/parse/goText'
import type { LogRecord } from './formats'
import { errorRules, messageRules } from './messages'
import { requestReaders, requestTextAsZap } from './requests'
import { detailsOf, maxDetails, maxStartDetails, scrub, withoutQuoted } from './scrub'

const text = (value: unknown) => (typeof value === 'string' && value !== '' ? value : undefined)
const number = (value: unknown) => (/^\d{1,15}$/.test(text(value) ?? JSON.stringify(value)) ? Number(value) : undefined)
const memberId = (value: unknown) => text(value)?.match(/^[0-9a-f]{1,16}$/)?.[0]
const idList = (value: unknown) => text(value)?.match(/\w+/g) ?? undefined

/** Each field's parser and its names in etcd's JSON (zap) logs. Capture groups in messages.ts use the field name. */
const readers: { [Name in keyof LogFields]: [read: (value: unknown) => LogFields[Name], ...zapNames: string[]] } = {
  tookMs: [goDurationMs, 'took', 'exceeded-duration'],
  driftMs: [goDurationMs, 'clock-drift'],
  peer: [memberId, 'remote-peer-id', 'peer-id', 'remote-member-id', 'to'],
  memberId: [memberId, 'local-member-id'],
  remote: [text, 'remote', 'remote-addr'],
  endpoint: [(value) => (value === 'peer' || value === 'client' ? value : undefined)],
  user: [text, 'user', 'user-name'],
  bytes: [number, 'bytes', 'total-bytes'],
  revision: [(value) => number(value)?.toString(), 'compact-revision'],
  term: [number],
  voters: [idList],
  learners: [idList],
  role: [text],
  signal: [text, 'signal'],
  // A failed health check prints the whole record, as in `memberID:1 alarm:NOSPACE`.
  alarm: [(value) => text(value)?.replace(/^.*alarm: ?(\w+).*$/s, '$1'), 'alarm'],
  version: [text, 'etcd-version'],
  name: [text],
  error: [(value) => (value === '<nil>' ? undefined : text(value)), 'error'],
}
const readerList = Object.entries(readers).map(([name, [read, ...zapNames]]) => ({ name, read, zapNames }))
const typedNames = new Set(readerList.flatMap(({ zapNames }) => zapNames))

/** Finds the kind of a line, and keeps only the parts of it that are safe to store. */
export function classify(record: LogRecord, isSurvey = false): { kind: LogKind; message: string; fields: LogFields } {
  const { message, fields: zap } = (record.fields === undefined ? requestTextAsZap(record.message) : null) ?? record
  const known = readinessAlarm(message, zap) ?? match(message.slice(0, 1_000))
  const readRequest = requestReaders[known.kind]
  if (isSurvey && readRequest !== undefined) return { kind: known.kind, message: '', fields: {} }
  const fields = typedFields(known.groups, zap ?? {})
  if (known.kind === 'starting') fields.name = text(zap?.name)
  if (known.kind === 'configuration') Object.assign(fields, inHex(fields, message))
  // These IDs also stay among the details, where earlier releases stored them.
  if (known.kind === 'member-added') fields.peer ??= memberId(zap?.['added-peer-id'])
  if (known.kind === 'peer-removed') fields.peer ??= memberId(zap?.['removed-remote-peer-id'])
  if (isSurvey && known.kind === 'peer-unhealthy') return { kind: known.kind, message: '', fields }
  const limit = known.kind === 'starting' ? maxStartDetails : maxDetails
  if (readRequest === undefined) fields.details = detailsOf(zap ?? {}, message, typedNames, limit)
  else Object.assign(fields, defined(readRequest(zap ?? {}, message)))
  for (const name of ['remote', 'user', 'role', 'signal', 'alarm', 'version', 'name', 'error'] as const) {
    if (fields[name] !== undefined) fields[name] = scrub(fields[name], message)
  }
  const isFreeText = known.kind === 'other' || (zap === undefined && readRequest !== undefined)
  const stored = scrub(isFreeText ? withoutQuoted(message) : message)
  // The quotes in a JSON line's message can contain the error of another library.
  const errorText = `${zap === undefined ? stored : scrub(message)} ${fields.error}`
  const systemError = errorRules.find(([, pattern]) => pattern.test(errorText))?.[0]
  const kind = record.level === 'fatal' ? 'fatal' : known.kind === 'other' ? (systemError ?? 'other') : known.kind
  return { kind, message: stored, fields: defined(fields) }
}

/** Raft prints the IDs of a configuration in hex from etcd 3.7 on, and in decimal before. */
function inHex({ voters, learners }: LogFields, message: string): LogFields {
  // A hex ID can consist of digits alone, so it is also compared with the member's own ID, which starts the line.
  const isHex = [voters ?? [], learners ?? []].flat().some((id) => /[a-f]/.test(id) || message.startsWith(`${id} `))
  const convert = (id: string) => (isHex ? id : BigInt(id).toString(16))
  return { voters: voters?.map(convert), learners: learners?.map(convert) }
}

/** `/readyz` logs one message for all of its checks, and only the reason shows an alarm. */
function readinessAlarm(message: string, zap: JsonObject | undefined): ReturnType<typeof match> | undefined {
  const alarm = message === 'Health check error' && /alarm activated: (\w+)/.exec(text(zap?.reason) ?? '')?.[1]
  return alarm ? { kind: 'alarm', groups: { alarm } } : undefined
}

function match(message: string): { kind: LogKind; groups: JsonObject } {
  for (const { kind, patterns } of messageRules) {
    for (const pattern of patterns) {
      const found = pattern.exec(message)
      if (found !== null) return { kind, groups: found.groups ?? {} }
    }
  }
  return { kind: 'other', groups: {} }
}

function typedFields(groups: JsonObject, zap: JsonObject): LogFields {
  const fields: Record<string, unknown> = {}
  for (const { name, read, zapNames } of readerList) {
    let value = groups[name]
    for (const zapName of zapNames) if (value === undefined) value = zap[zapName]
    if (value !== undefined) fields[name] = read(value)
  }
  return fields
}

function defined(fields: Record<string, unknown>): LogFields {
  const result: Record<string, unknown> = {}
  for (const name in fields) if (fields[name] !== undefined) result[name] = fields[name]
  return result
}
