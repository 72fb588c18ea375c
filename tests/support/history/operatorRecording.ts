import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import type { Replay } from './replayedCluster'

const folder = new URL('../../fixtures/operators/', import.meta.url)
const linesOf = (name: string) =>
  gunzipSync(readFileSync(new URL(name, folder)))
    .toString()
    .trimEnd()
    .split('\n')

/** `rename` must keep the length of a text, because it also changes protobuf values. */
export function operatorRecording(rename = (text: string) => text): Replay & { readonly endMs: number } {
  const { from, fromRevision } = JSON.parse(readFileSync(new URL('edits.json', folder), 'utf8'))
  const all = linesOf('events.ndjson.gz').map((line) => {
    const { at, revision, key, value } = JSON.parse(line)
    const bytes = value && Buffer.from(rename(Buffer.from(value, 'base64').toString('latin1')), 'latin1')
    return { atMs: Date.parse(at), revision, key: rename(key), value: bytes ?? null }
  })
  return {
    startMs: Date.parse(from),
    endMs: all.at(-1).atMs,
    setup: all.filter(({ revision }) => revision < fromRevision),
    writes: all.filter(({ revision }) => revision >= fromRevision),
    audit: linesOf('audit.log.gz').map((line) => JSON.parse(rename(line))),
  }
}

/** Replays the objects whose keys match, from the recording of broken CronJobs and Certificates. */
export function brokenRecording(keys: RegExp): Replay & { readonly endMs: number } {
  const all = linesOf('broken.ndjson.gz').map((line) => {
    const { object, ...write } = JSON.parse(line)
    return { ...write, value: object && Buffer.from(JSON.stringify(object)) }
  })
  const namespaces = ['backup', 'pki'].map((name) => ({
    atMs: 0,
    key: `/registry/namespaces/${name}`,
    value: Buffer.from(JSON.stringify({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })),
  }))
  const startMs = all[0].atMs
  return { startMs, endMs: all.at(-1).atMs, setup: namespaces, writes: all.filter(({ key }) => keys.test(key)) }
}
