import { expect, it } from 'vitest'
import { parseFilters } from '@/app/_screens/history/filters/historyFilters'
import { parseQuery } from '@/lib/api/http/parseRequest'
import { parseMatch } from '@/lib/archive/metrics/importedSeries'
import { commands } from '@/lib/cli/commands'
import { parseCommandLine } from '@/lib/cli/parseCommandLine'
import { endpoints } from '@/lib/contract'
import { runCli } from '../../support/product/runCli'

const parse = (line: string) => parseCommandLine(line.split(' '), commands)

it.each([
  ['recover --damaged m0 --damaged m1', { damaged: 'm0,m1' }],
  ['-n a export-changes --namespace=b,c -n d', { namespace: 'a,b,c,d' }],
  ['workloads --status Failed --status Unknown', { status: 'Failed,Unknown' }],
  ['--endpoints a:1 --endpoints b:1', { endpoints: 'a:1,b:1' }],
  ['recover --gone m0 --gone=', { gone: 'm0' }],
  ['status --json --json -c a -c a', { json: true, cluster: 'a' }],
  ['export-changes -n help', { namespace: 'help' }],
  ['get -- help', { key: 'help' }],
  ['get -- -h', { key: '-h' }],
])('drops nothing of %s', (line, given) => {
  expect(parse(line)).toMatchObject({ kind: 'run', given, warnings: [] })
})

it.each(['changes help', 'changes --json help', 'changes -n shop help'])('shows help for %s', (line) => {
  expect(parse(line).kind).toBe('help')
})

it('treats every option as a list whose help says that it is one', () => {
  const options = commands.flatMap(({ spec }) => Object.entries(spec.options ?? {}))
  expect(options.filter(([, { help, isList }]) => /\bcommas?\b/.test(help) && !isList)).toEqual([])
})

it('keeps the last value of another option, and warns without quoting a value', async () => {
  expect(parse('status -c a --cluster b').given.cluster).toBe('b')
  const { err } = await runCli(['status', '--token', 'secret-1', '--token', 'secret-2', '--server', 'not a URL'])
  expect(err).toContain('Warning: --token is given more than once. Only its last value is used.')
  expect(err).not.toContain('secret-')
})

it('rejects two values for one label of --match', () => {
  expect(parseMatch('job=a,site=b,job=a')).toEqual({ job: 'a', site: 'b' })
  expect(() => parseMatch('job=a,job=b')).toThrow('job is given with two values')
})

it('rejects a repeated parameter of the API, and joins a repeated list of a page', () => {
  const search = new URLSearchParams('damaged=m0&damaged=m1')
  expect(() => parseQuery(endpoints.recovery.query, search)).toThrow('damaged is given more than once.')
  expect(parseFilters(new URLSearchParams('namespace=a&namespace=b,c')).lists.namespace).toEqual(['a', 'b', 'c'])
})
