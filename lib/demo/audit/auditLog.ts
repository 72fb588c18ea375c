import { randomUUID } from 'node:crypto'
import { appendFileSync, existsSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import type { Requester } from './requester'

export interface DemoRequest {
  readonly by: Requester
  readonly verb: string
  readonly resource: string
  readonly group: string
  readonly subresource?: string
  readonly namespace?: string | undefined
  readonly name?: string | undefined
  readonly code: number
  readonly tookMs: number
  /** The revision that the request wrote. */
  readonly revision?: string
  readonly uri?: string
  readonly reason?: string
}

export interface AuditLog {
  add(request: DemoRequest): void
}

const maxFileBytes = 8 * 1024 * 1024

/** Writes an audit log in the API server's format, with one event per line. A full file is rotated. */
export function openAuditLog(file: string, nowMs: () => number): AuditLog {
  if (!existsSync(file)) writeFileSync(file, '')
  let bytes = statSync(file).size
  const rotatedFile = file.replace(/\.log$/, '-before.log')
  return {
    add(request) {
      const line = `${JSON.stringify(eventOf(request, nowMs()))}\n`
      if (bytes + line.length > maxFileBytes) {
        rmSync(rotatedFile, { force: true })
        renameSync(file, rotatedFile)
        bytes = 0
      }
      appendFileSync(file, line)
      bytes += line.length
    },
  }
}

export function eventOf(request: DemoRequest, endMs: number) {
  const { by, verb, resource, group, subresource, namespace, name, code, revision, reason } = request
  return {
    kind: 'Event',
    apiVersion: 'audit.k8s.io/v1',
    level: revision === undefined ? 'Metadata' : 'RequestResponse',
    auditID: randomUUID(),
    stage: 'ResponseComplete',
    requestURI: request.uri ?? '',
    verb,
    user: { username: by.user, groups: by.groups },
    sourceIPs: [by.from],
    userAgent: by.agent,
    objectRef: { resource, apiGroup: group, namespace, name, subresource },
    responseStatus: { code },
    ...(revision === undefined ? {} : { responseObject: { metadata: { resourceVersion: revision } } }),
    requestReceivedTimestamp: microTime(endMs - request.tookMs),
    stageTimestamp: microTime(endMs),
    annotations: {
      'authorization.k8s.io/decision': code === 403 ? 'forbid' : 'allow',
      ...(reason === undefined ? {} : { 'authorization.k8s.io/reason': reason }),
    },
  }
}

const microTime = (ms: number) => new Date(ms).toISOString().replace('Z', '000Z')
