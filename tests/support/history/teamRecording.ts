import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { onTestFinished } from 'vitest'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { fakeOperator, noChannels, openToAll } from '../fakes/fakeOperator'
import { type Replay, replayedCluster } from './replayedCluster'

const folder = new URL('../../fixtures/team/', import.meta.url)
const linesOf = (name: string) =>
  gunzipSync(readFileSync(new URL(name, folder)))
    .toString()
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))

export function teamRecording() {
  const { from, fromRevision } = JSON.parse(readFileSync(new URL('start.json', folder), 'utf8'))
  const all = linesOf('events.ndjson.gz').map(({ at, revision, key, value }) => ({
    atMs: Date.parse(at),
    revision,
    key,
    value: value && Buffer.from(value, 'base64'),
  }))
  return {
    startMs: Date.parse(from),
    setup: all.filter(({ revision }) => revision < fromRevision),
    writes: all.filter(({ revision }) => revision >= fromRevision),
    audit: linesOf('audit.log.gz'),
    settings: { automation: ['ci@example.com'] },
    rules: [],
    withoutProblems: true,
  }
}

/** Replays the recording, and serves it to `callRoute`. `viewer.namespaces` limits the caller. */
export async function servedTeam(changed: Partial<Replay> = {}) {
  const recording = { ...teamRecording(), ...changed }
  const team = await replayedCluster(recording)
  const endMs = recording.startMs + 60_000
  await team.runUntil(endMs)
  const viewer = { name: 'ada', via: 'session', role: 'viewer', clusters: null, namespaces: null }
  onTestFinished(
    provideServerContext({
      access: { ...openToAll, callerOf: async () => ({ ...viewer }) },
      notify: noChannels,
      operator: fakeOperator(),
      reader: team.reader,
      settings: { databaseUrl: team.databaseUrl, clusters: [{ name: 'prod', endpoints: [] }] },
      version: '9.8.7',
      startedAtMs: 0,
    }),
  )
  const range = { from: new Date(recording.startMs).toISOString(), to: new Date(endMs).toISOString() }
  return { ...team, recording, viewer, range }
}
