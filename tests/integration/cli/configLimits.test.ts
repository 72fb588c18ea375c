import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { temporaryFolder } from '../../unit/store/testDatabase'

/** Runs the built CLI's `check-config` on `yaml`. The heap is limited to 384 MB to expose excessive memory use. */
function check(yaml: string) {
  const cwd = temporaryFolder()
  writeFileSync(path.join(cwd, 'scope.yaml'), yaml)
  const cli = path.resolve(import.meta.dirname, '../../../dist/etcdscope.js')
  const args = ['--max-old-space-size=384', cli, 'check-config', 'scope.yaml']
  return spawnSync(process.execPath, args, { cwd, env: {}, encoding: 'utf8' })
}

const lines = (count: number, line: (index: number) => string) =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('')

it('accepts the maximum number of clusters, which share anchors', () => {
  const first =
    '  - { name: first, endpoints: [a:2379], intervals: &common { status: 5s }, redact: &hide { keyPrefixes: [/a/] } }\n'
  const others = lines(
    1_999,
    (index) => `  - name: c${index}
    endpoints: [a${index}:2379, b${index}:2379, c${index}:2379]
    labels: { environment: production, region: eu }
    intervals: *common
    redact: { <<: *hide }`,
  )
  expect(check(`clusters:\n${first}${others}`)).toMatchObject({
    status: 0,
    stdout: 'scope.yaml is valid: 2,000 clusters, 0 alert rules, 0 channels.\n',
  })
})

it.each([
  ['21 MB', () => lines(600_000, (index) => `- { name: cluster-number-${index} }`), 'larger than 8 MiB'],
  ['millions of short values', () => `[${'1,'.repeat(3_000_000)}]`, 'more than 500,000 tokens'],
  ['just under the token limit', () => `clusters: [${'[],'.repeat(166_000)}]`, 'must be a mapping'],
  ['50,000 keys', () => lines(50_000, (index) => `key${index}: 1`), 'not a known setting'],
  ['100,000 levels', () => `${'['.repeat(100_000)}${']'.repeat(100_000)}`, 'nested more than 64 levels'],
  [
    'nested aliases',
    () => `a0: &a0 [x]\n${lines(9, (index) => `a${index + 1}: &a${index + 1} [${`*a${index},`.repeat(9)}]`)}`,
    'aliases expand to more than 1,000,000 values',
  ],
])('prints a one-line error for a file with %s', (_name, yaml, reason) => {
  const { status, stderr } = check(yaml())
  expect(stderr).toContain(reason)
  expect({ status, lines: stderr.trim().split('\n').length }).toEqual({ status: 1, lines: 1 })
})
