import path from 'node:path'
import { expect, it } from 'vitest'
import { runChecks } from '@/lib/doctor/runChecks'
import { checksOf } from '../../support/product/runDoctor'
import { readText } from '../../support/readText'

const flagsOf = (version: string) =>
  readText(path.resolve(import.meta.dirname, `../../fixtures/flags/${version}.txt`))
    .trim()
    .split('\n')

function resultOf(version: string, flags: readonly string[], variables: readonly string[] = []) {
  const members = [{ name: 'a', clientUrls: [], peerUrls: [], version, flags, variables }]
  return checksOf(runChecks({ nowMs: 0, origin: 'etcd', members, problems: [], notes: [] }))['next-upgrade']
}

const namedFlags = (version: string) =>
  resultOf(version, flagsOf(version)).details.flatMap((line) => /--([\w-]+), which is set/.exec(line)?.[1] ?? [])

it.each([
  ['3.5.30', '3.6.14', 'enable-v2'],
  ['3.6.14', '3.7.1', 'discovery-proxy'],
])('names exactly the flags of %s that %s rejects', (from, to, example) => {
  const accepted = new Set(flagsOf(to))
  const rejected = flagsOf(from).filter((flag) => !accepted.has(flag))
  expect(rejected).toContain(example)
  expect(namedFlags(from)).toEqual(rejected)
})

// etcd 3.7.1 logs a warning about the removal in 3.8 for exactly these flags.
it('names the flags of 3.7 whose removal is announced, without stating it as a fact', () => {
  expect(namedFlags('3.7.1')).toEqual(['max-snapshots', 'v2-deprecation'])
  expect(resultOf('3.7.1', [], ['ETCD_MAX_SNAPSHOTS'])).toMatchObject({
    status: 'warning',
    details: ['3.8 is expected to ignore ETCD_MAX_SNAPSHOTS, which is set on a.'],
  })
})

it('passes on 3.7 without promising that nothing blocks the upgrade', () => {
  expect(resultOf('3.7.1', ['name'])).toMatchObject({
    status: 'passed',
    text: expect.stringContaining('Read the upgrade guide of 3.8 for its final requirements.'),
  })
})

it('does not know the requirements for a later version', () => {
  expect(resultOf('3.8.0', ['name']).status).toBe('unknown')
})
