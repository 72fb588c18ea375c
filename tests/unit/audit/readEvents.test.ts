// @module-tag slow

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import { readAuditBatches } from '@/lib/archive/auditFile'
import { requestOf } from '@/lib/audit/requestOf'
import { SkippedRecords } from '@/lib/core/parse/skippedRecords'
import type { AuditRequest } from '@/lib/store'
import { auditFile, readAuditRequests, readAuditText } from '../../support/history/recordedAudit'

const signal = new AbortController().signal
const lines = readAuditText('audit.log.gz').trimEnd().split('\n')

async function read(file: string): Promise<{ requests: AuditRequest[]; leftOut: number }> {
  const found = { requests: [] as AuditRequest[], leftOut: 0 }
  const skipped = new SkippedRecords()
  for await (const batch of readAuditBatches(file, signal, skipped))
    for (const event of batch) found.requests.push(...[requestOf(event)].filter((one) => one !== null))
  found.leftOut = skipped.sentences().reduce((sum, text) => sum + Number(/\d+/.exec(text)), 0)
  return found
}

const split = (text: string) => text.trimEnd().split('\n')
const events = (text: string) => split(text).map((line) => JSON.parse(line))

function saved(content: string | Buffer): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-log-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = path.join(folder, 'audit.log')
  writeFileSync(file, content)
  return file
}

describe('reading a saved audit log', () => {
  const all = new Map(readAuditRequests().map((request) => [request.id + request.stage, request]))

  it.each([
    'aws-cloudwatch-filter-log-events.json',
    'aws-cloudwatch-subscription.json',
    'azure-event-hub.json',
    'azure-storage-PT1H.json',
    'webhook-truncated.json',
  ])('finds the same requests in %s as in the original log', async (name) => {
    const { requests } = await read(auditFile(`wrapped/${name}`))
    expect(requests.length).toBeGreaterThanOrEqual(8)
    for (const request of requests) {
      const original = all.get(request.id + request.stage)
      // The webhook truncates large bodies, which removes their resource version.
      const claim = name.startsWith('webhook') ? request.claim : original?.claim
      expect({ ...request, claim, name: original?.name }).toEqual({ ...original, claim })
    }
  })

  it('finds the user, verb and object in Google Cloud log entries', async () => {
    const { requests } = await read(auditFile('wrapped/gcp-log-entries.json'))
    expect(requests).toHaveLength(7)
    for (const request of requests) {
      const original = all.get(request.id + request.stage)
      const { user, agent, verb, resource, namespace } = request
      expect({ user, agent, verb, resource, namespace }).toEqual({
        user: original?.user,
        agent: original?.agent,
        verb: original?.verb,
        resource: original?.resource,
        namespace: original?.namespace,
      })
    }
    expect(requests.map(({ code }) => code)).toContain(403)
  })

  it.each<[string, (text: string) => string | Buffer, number, number]>([
    ['unchanged', (text) => text, 20, 0],
    ['with Windows line endings', (text) => text.replaceAll('\n', '\r\n'), 20, 0],
    ['gzipped', (text) => gzipSync(text), 20, 0],
    ['as UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le'), 20, 0],
    ['as big-endian UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(), 20, 0],
    ['as gzipped UTF-16', (text) => gzipSync(Buffer.from(`\ufeff${text}`, 'utf16le')), 20, 0],
    ['cut at both ends', (text) => text.slice(500, -500), 18, 2],
    ['between other lines', (text) => `I1217 starting\n${text}\nI1217 over\n`, 20, 2],
    ['from the log of a container', (text) => text.trimEnd().replace(/^/gm, '2026-12-17T19:27:14.6Z stdout F '), 20, 0],
    ['as documents back to back', (text) => text.replaceAll('\n', ''), 20, 0],
    ['as an indented list', (text) => JSON.stringify(events(text), null, 2), 20, 0],
    [
      'from Firehose',
      (text) =>
        split(text)
          .map((message) => JSON.stringify({ logEvents: [{ message }] }))
          .join(''),
      20,
      0,
    ],
    [
      'from Logs Insights',
      (text) => JSON.stringify({ results: split(text).map((value) => [{ field: '@message', value }]) }, null, 2),
      20,
      0,
    ],
    [
      'from AzureDiagnostics',
      (text) =>
        JSON.stringify(
          split(text).map((log_s) => ({ log_s })),
          null,
          2,
        ),
      20,
      0,
    ],
    ['as one list', (text) => `[\n${text.trimEnd().replaceAll('\n', ',\n')}\n]`, 20, 0],
  ])('reads a log that is saved %s', async (_how, save, requests, leftOut) => {
    const found = await read(saved(save(`${lines.slice(0, 20).join('\n')}\n`)))
    expect([found.requests.length, found.leftOut]).toEqual([requests, leftOut])
  })

  it('finds the same requests in the AKSAudit table as in the original log', async () => {
    const rows = events(lines.slice(0, 20).join('\n')).map((event) => ({
      AuditId: event.auditID,
      Stage: event.stage,
      RequestUri: event.requestURI,
      Verb: event.verb,
      UserAgent: event.userAgent,
      RequestReceivedTime: event.requestReceivedTimestamp,
      StageReceivedTime: event.stageTimestamp,
      User: JSON.stringify(event.user),
      SourceIps: JSON.stringify(event.sourceIPs),
      ObjectRef: event.objectRef,
      ResponseStatus: JSON.stringify(event.responseStatus),
      ResponseObject: JSON.stringify(event.responseObject),
      Annotations: JSON.stringify(event.annotations),
    }))
    expect((await read(saved(JSON.stringify(rows, null, 2)))).requests).toEqual(readAuditRequests().slice(0, 20))
  })

  it('keeps the full API group of Google entries, and skips calls to other services', async () => {
    const entry = (serviceName: string) => ({
      insertId: serviceName,
      timestamp: '2026-12-17T19:27:14Z',
      protoPayload: {
        serviceName,
        methodName: 'io.k8s.authorization.rbac.v1.clusterrolebindings.create',
        resourceName: 'rbac.authorization.k8s.io/v1/clusterrolebindings/admins',
      },
    })
    const { requests } = await read(saved(JSON.stringify([entry('compute.googleapis.com'), entry('k8s.io')])))
    expect(requests).toMatchObject([{ verb: 'create', resource: 'clusterrolebindings', name: 'admins' }])
  })

  it('splits one large document into several batches', async () => {
    const event = JSON.stringify({ auditID: 'a', padding: 'x'.repeat(30) })
    const sizes: number[] = []
    for await (const run of readAuditBatches(saved(`{"items":[${Array(140_000).fill(event)}]}`), signal))
      sizes.push(run.length)
    expect(sizes.reduce((sum, size) => sum + size)).toBe(140_000)
    expect(Math.max(...sizes)).toBeLessThan(10_000)
  })

  it('reports a truncated document', async () => {
    const text = JSON.stringify(events(lines.slice(0, 20).join('\n')), null, 2)
    await expect(read(saved(text.slice(0, -200)))).rejects.toThrow('is cut off after 19 audit events')
  })

  it.each(['', 'no log at all\n', '{"kind":"Pod"}\n'])('rejects a file without events: %j', async (text) => {
    await expect(read(saved(text))).rejects.toThrow('contains no Kubernetes audit events')
  })
})

describe('requestOf', () => {
  const canary = 'c4n4ry-s3cr3t'
  const event = {
    auditID: 'chosen by a client',
    stage: 'ResponseComplete',
    requestReceivedTimestamp: '2026-12-17T19:27:14.674921Z',
    stageTimestamp: '2026-12-17T19:27:14.679303Z',
    verb: 'create',
    user: { username: 'ann', groups: ['ops'], extra: { token: [canary] } },
    objectRef: { resource: 'pods', namespace: 'shop', name: 'web', subresource: 'exec', apiVersion: 'v1' },
    requestURI: `/api/v1/namespaces/shop/pods/web/exec?command=%2Fusr%2Fbin%2Fmysql&command=-p${canary}&stdin=true`,
    requestObject: { kind: 'Secret', data: { password: canary } },
    responseObject: { kind: 'Secret', data: { password: canary }, metadata: { resourceVersion: '42' } },
    annotations: { 'authorization.k8s.io/reason': 'RBAC: allowed', note: canary },
  }

  it('drops bodies, tokens and command arguments', () => {
    const request = requestOf(event)
    expect(request).toMatchObject({ user: 'ann', detail: 'mysql', claim: '=42', tookMs: 5, reason: 'RBAC: allowed' })
    expect(JSON.stringify(request)).not.toContain(canary)
  })

  it('truncates long fields, and skips RequestReceived and invalid events', () => {
    expect(requestOf({ ...event, userAgent: 'x'.repeat(1_000_000) })?.agent.length).toBeLessThan(600)
    expect(requestOf({ ...event, stage: 'RequestReceived' })).toBeNull()
    expect(requestOf({ ...event, auditID: 7 })).toBeNull()
  })

  it('keeps nothing from the recorded bodies', () => {
    const text = JSON.stringify(readAuditRequests())
    expect(readFileSync(auditFile('wrapped/azure-event-hub.json'), 'utf8')).toContain('containers')
    expect(text).not.toContain('BEGIN CERTIFICATE')
    expect(text).not.toContain('containers')
  })
})
