// @module-tag slow

import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, vi } from 'vitest'
import { analyze as command } from '@/lib/cli/commands/analyze'
import { reportPage } from '@/lib/query/report/reportPage'
import { checksOf } from '../../support/product/runDoctor'
import { analyze, fixture, saved } from './savedFiles'

const soloLog = gunzipSync(readFileSync(fixture('saved/solo.log.gz'))).toString()
const checkOf = async (files: Record<string, string>) =>
  checksOf((await analyze(saved(files))).input.checks)['rejected-settings']

async function run(...paths: string[]) {
  const written: string[] = []
  const terminal = { progress() {}, note() {}, write: async (more: string) => void written.push(more) }
  const output = path.join(saved({}), 'report.html')
  const code = await command.run({ paths, output }, { terminal, abort: new AbortController() })
  return { code: code ?? 0, text: written.join(''), page: readFileSync(output, 'utf8') }
}

// The log lines, and which values are rejected, come from starts of etcd 3.4.23 and 3.5.30.
describe('settings that etcd rejects', () => {
  const config = (line: string) => `listen-peer-urls: http://127.0.0.1:2380\n${line}\n`
  const error = 'error unmarshaling JSON: while decoding JSON: json: cannot unmarshal number into Go struct field'
  const rejected = (ts: string) =>
    `{"level":"warn","ts":"${ts}","caller":"etcdmain/etcd.go:75","msg":"failed to verify flags","error":"${error} configYAML.Config.auto-compaction-retention of type string"}\n`
  const log = rejected('2027-01-08T14:44:33.155365Z')

  it.each([
    ['the log', { 'etcd.log': log }],
    ['the log after an earlier run', { 'etcd.log': soloLog + log }],
    [
      'the log of 3.4',
      {
        log: `2027-01-08 14:54:25.720679 E | etcdmain: error verifying flags, ${error} configYAML.auto-compaction-retention of type string. See 'etcd --help'.\n`,
      },
    ],
    ['the file', { config: config('auto-compaction-retention: 1000') }],
    ['both', { config: config('auto-compaction-retention: 1000'), 'etcd.log': log }],
  ])('names the setting from %s', async (_from, files) => {
    const { text, page } = await run(saved(files))
    expect(text).toMatch(/Failed: Rejected settings\n.*auto-compaction-retention/)
    expect(page).toMatch(/Rejected settings.*auto-compaction-retention/s)
    expect(page).not.toMatch(/Not read|The files show no incident\./)
  })

  it('forgets a rejection once the member has started', async () => {
    const earlier = rejected('2027-01-08T10:00:00.000000Z')
    expect(await checkOf({ 'solo.log': earlier + soloLog })).toBeUndefined()
    expect(await checkOf({ 'solo.log.1': earlier, 'solo.log': soloLog })).toBeUndefined()
  })

  it.each([
    'auto-compaction-retention: 0',
    'auto-compaction-retention: yes',
    'initial-cluster-token: 987654321',
    'snapshot-count: "5"',
    'quota-backend-bytes: 8GB',
    'heartbeat-interval: 100ms',
    'strict-reconfig-check: "true"',
    'listen-client-urls: [http://127.0.0.1:1]',
  ])('fails for %s', async (line) => {
    const check = await checkOf({ config: config(line) })
    expect(check).toMatchObject({ status: 'failed', text: expect.stringContaining(line.split(':')[0]) })
    expect(JSON.stringify(check)).not.toContain('987654321')
  })

  it.each([
    'auto-compaction-retention: "1"',
    'auto-compaction-retention: 1h',
    'snapshot-count:',
    'quota-backend-bytes: 8e+9',
    'strict-reconfig-check: yes',
    'name: e1',
    'initial-cluster-token: 2027-01-08',
    'initial-cluster-token: 12:30',
  ])('accepts %s', async (line) => {
    expect(await checkOf({ config: config(line) })).toBeUndefined()
  })
})

it('fails if a named file is unreadable, but not for other files in a directory', async () => {
  const folder = saved({ log: soloLog, notes: 'Nothing of interest' })
  const named = await run(path.join(folder, 'log'), path.join(folder, 'notes'))
  expect(named).toMatchObject({ code: 1, text: expect.stringContaining('The report is incomplete') })
  expect((await run(folder)).code).toBe(0)
})

it("says that a dump's Nodes and workloads were not examined", async () => {
  const limit = 'The Nodes and workloads in a dump or support bundle were not.'
  const { text, page } = await run(fixture('saved/cluster-info.txt.gz'))
  expect([text, page]).toEqual([expect.stringContaining(limit), expect.stringContaining(limit)])
  const calmLog = soloLog.replace(/^.*"request stats".*\n/gm, '').replaceAll('3.5.30', '3.5.37')
  expect(reportPage(await analyze(saved({ calmLog })))).toContain('The files show no incident of etcd.')
})

it.each(['audit.log.gz', ...readdirSync(fixture('audit/wrapped')).map((name) => `wrapped/${name}`)])(
  'says how to use the audit log %s',
  async (name) => {
    const onFile = vi.fn()
    await expect(analyze(fixture(`audit/${name}`), { onFile })).rejects.toThrow('No etcd log')
    expect(onFile.mock.lastCall[0].result).toMatch(/^It is a Kubernetes audit log.*import-snapshot.*import-audit/)
  },
)
