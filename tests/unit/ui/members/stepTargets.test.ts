import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { maintenanceProcedures } from '@/lib/format/maintenance'
import { isPosix } from '../../../support/isPosix'
import { clusterOf, threeMembers } from '../membersFixtures'

function stepsOf(name: string, fields: object, type: 'CORRUPT' | 'NOSPACE') {
  const members = threeMembers().map((one) => ({ ...one, ...fields }))
  return maintenanceProcedures(clusterOf(members, { name, alarms: [{ memberId: '1a', type }] }), members)
    .flatMap(({ steps }) => steps)
    .filter(({ command }) => command?.startsWith('etcdctl '))
}

it.each(['CORRUPT', 'NOSPACE'])('names the host of each command with a loopback URL after a %s alarm', (type) => {
  const steps = stepsOf('prod', { clientUrls: ['https://127.0.0.1:2379'] }, type)
  expect(steps.filter(({ command }) => command.endsWith('alarm disarm'))).toHaveLength(1)
  for (const { text } of steps) expect(text).toMatch(/etcd-[abc]/)
})

// The commands need a POSIX shell.
it.runIf(isPosix)('runs a command only with the variables of its own cluster', () => {
  const [staging, prod] = ['staging', 'prod'].map((name) =>
    stepsOf(name, { clientUrls: [], peerUrls: [] }, 'NOSPACE').find(({ command }) => command.endsWith('alarm disarm')),
  )
  const variables = [...staging.command.matchAll(/\{(\w+):\?/g)].map(([, name]) => [name, 'staging-url'])
  const env = { PATH: process.env.PATH, ...Object.fromEntries(variables) }
  const run = (step) =>
    spawnSync('sh', ['-c', `etcdctl() { echo "$@"; }; ${step.command}`], { env, encoding: 'utf8' }).stdout
  expect(run(staging)).toContain('--endpoints=staging-url')
  expect(run(prod)).toBe('')
  expect(prod.command).toContain('{CLIENT_URL_OF_etcd_a_IN_prod:?}')
})
