import path from 'node:path'
import { Client } from '@modelcontextprotocol/client'
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio'
import { agedName } from '../../support/history/agedHistory'
import { type BusyRequest, busyRequests } from '../../support/history/busyRequests'
import { getJson } from '../productApi'
import { limitSeconds, only } from '../settings'
import type { BusyDatabase } from './busyDatabase'

export interface Timed {
  readonly name: string
  readonly seconds: number
  /** It is 0 if the answer is unknown, because it took too long. */
  readonly bytes: number
  readonly firstByteSeconds?: number
  readonly failure?: string
}

type Cases = Awaited<ReturnType<typeof busyRequests>>

const secondsSince = (ms: number) => (performance.now() - ms) / 1_000

/** The run goes on, so that one wrong case does not waste the others. */
const failed = (name: string, text: string): Timed => ({
  name,
  seconds: Number.NaN,
  bytes: 0,
  failure: `${name}: ${text}`,
})

async function timeRequest(address: string, { name, url, body }: BusyRequest, mustSucceed: boolean): Promise<Timed> {
  const startedMs = performance.now()
  const post = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  let [bytes, firstByteSeconds] = [0, undefined]
  try {
    const response = await fetch(`${address}${url}`, { ...post, signal: AbortSignal.timeout(limitSeconds * 1_000) })
    if (!response.ok && mustSucceed) return failed(name, await response.text())
    for await (const chunk of response.body) {
      firstByteSeconds ??= secondsSince(startedMs)
      bytes += chunk.length
    }
  } catch (error) {
    if (error.name !== 'TimeoutError') throw error
  }
  return { name, seconds: secondsSince(startedMs), bytes, firstByteSeconds: firstByteSeconds ?? limitSeconds }
}

/** The commands that read the history, except for those of maintenance. */
const commandsOf = ({ from, to, hourAgo, editRevision, configMap, deployment }: Cases) => [
  ...['status', 'leader-changes', 'incidents', 'alerts', 'logs', 'workloads', 'changes', 'keys', 'recover'].map(
    (one) => [one],
  ),
  ...['history', 'get', 'diff', 'blame'].map((name) => [name, configMap]),
  ['changes', '--user', 'ada'],
  ['explain', deployment],
  ['compare', '-n', 'shop', '--from', hourAgo],
  ['export', '-n', 'shop'],
  ['export-changes', '--user', 'ada'],
  ['rollback', deployment, '--undo', editRevision],
  ['report', '--from', from, '--to', to],
]

const toolInputsOf = ({ from, to, configMap, deployment, editRevision }: Cases) => ({
  drift: [{}],
  operation: [{ of: editRevision }],
  status: [{}],
  summary: [{ cluster: agedName, from, to }],
  compare: [{ from, to }],
  alerts: [{}],
  auth_changes: [{}],
  workloads: [{}],
  incidents: [{ from, to }],
  explain: [{ key: deployment }],
  changes: [{}, { user: 'ada' }, { q: 'zzyzx' }],
  diff: [{ key: configMap }],
  keys: [{}, { prefix: '/registry/configmaps/', q: 'zzyzx' }],
  value: [{ key: configMap }],
})

async function* timeTools({ version, env }: BusyDatabase, cases: Cases): AsyncGenerator<Timed> {
  const client = new Client({ name: 'bench', version: '1' })
  const args = [path.join(version.checkout, 'dist/etcdscope.js'), 'mcp']
  await client.connect(new StdioClientTransport({ command: process.execPath, args, env }))
  try {
    for (const { name: tool } of (await client.listTools()).tools) {
      for (const input of toolInputsOf(cases)[tool] ?? fail(`The tool ${tool} has no case.`)) {
        const name = `MCP ${tool} ${Object.keys(input)}`.trim()
        if (!only.test(name)) continue
        const startedMs = performance.now()
        const { isError, content } = await client.callTool({ name: tool, arguments: input }, { timeout: 3_600_000 })
        yield isError
          ? failed(name, content[0].text)
          : { name, seconds: secondsSince(startedMs), bytes: content[0].text.length }
      }
    }
  } finally {
    await client.close()
  }
}

function fail(message: string): never {
  throw new Error(message)
}

/** Starts the server, and times each request, tool and command once. An earlier version may reject some requests. */
export async function timeRequests(database: BusyDatabase, mustSucceed: boolean): Promise<Timed[]> {
  const product = await database.version.start(database.env)
  const timed: Timed[] = []
  let cases: Cases
  try {
    cases = await busyRequests((route) => getJson(product, route))
    for (const request of cases.requests)
      if (only.test(request.name)) timed.push(await timeRequest(product.address, request, mustSucceed))
  } finally {
    await product.dispose()
  }
  for await (const one of timeTools(database, cases)) timed.push(one)
  for (const line of commandsOf(cases)) {
    const name = `CLI ${line.filter((word, at) => at === 0 || word.startsWith('--')).join(' ')}`
    if (!only.test(name)) continue
    try {
      timed.push({ name, seconds: database.run(line, { limitSeconds }), bytes: 0 })
    } catch (error) {
      timed.push(failed(name, error.message))
    }
  }
  return timed
}
