import { expect, it } from 'vitest'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { freePorts } from '../../support/network/freePorts'
import { runCli } from '../../support/product/runCli'

const empty = JSON.stringify({ items: [], nextCursor: null, caveats: [] })
const problemResponse = (status: number, code: string, detail: string) => ({
  status,
  body: JSON.stringify({ type: 'urn:x', title: 'x', status, code, detail }),
})

it('sends the token and retries after Retry-After', async () => {
  const server = await startHttpReceiver()
  server.responses.push(
    { ...problemResponse(429, 'TOO_MANY_REQUESTS', 'Slowly.'), headers: { 'retry-after': '0' } },
    { body: empty },
  )
  const env = { ETCDSCOPE_URL: `${server.url}/under/`, ETCDSCOPE_TOKEN: 'esc_1' }
  expect(await runCli(['alerts'], { env })).toEqual({ code: 0, out: '', err: 'No alert is firing.\n' })
  expect(server.requests.map(({ path }) => path)).toEqual(
    Array(2).fill('/under/api/v1/alerts?limit=50&state=firing&perOperation=true'),
  )
  expect(server.requests[0]?.headers.authorization).toBe('Bearer esc_1')
})

it.each([
  [problemResponse(401, 'UNAUTHENTICATED', 'Sign in.'), 1, 'Set ETCDSCOPE_TOKEN to an API token.'],
  [problemResponse(404, 'NOT_FOUND', 'There is no such cluster.'), 3, 'There is no such cluster.'],
  [problemResponse(409, 'NOT_COVERED', 'Nothing was watched then.'), 3, 'Nothing was watched then.'],
  [problemResponse(414, 'URL_TOO_LONG', 'The address is too long.'), 1, 'The address is too long.'],
  [{ status: 502, body: '<html>' }, 1, 'returned HTTP 502, and the response is not from etcdscope.'],
  [{ body: '{"items":1}' }, 1, 'returned an unexpected response'],
  [{ body: empty, headers: { 'etcdscope-build': 'a' } }, 1, 'runs etcdscope 1.x, but this command is 2.'],
  [{ body: empty, headers: { 'etcdscope-build': 'a', 'etcdscope-major-version': '3' } }, 1, 'runs etcdscope 3.x'],
  [{ body: empty, headers: { 'etcdscope-build': 'a', 'etcdscope-major-version': '2' } }, 0, 'No alert is firing.'],
])('handles the response %j with exit code %i', async (response, code, message) => {
  const server = await startHttpReceiver()
  server.responses.push(response)
  const result = await runCli(['alerts', '--server', server.url])
  expect(result.code).toBe(code)
  expect(result.err).toContain(message)
})

it('names a server that is unreachable', async () => {
  const [port] = await freePorts(1)
  const { code, err } = await runCli(['alerts', '--server', `127.0.0.1:${port}`])
  expect(code).toBe(1)
  expect(err).toBe(`etcdscope: Cannot connect to http://127.0.0.1:${port}: connection refused.\n`)
})
