import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { writeSaved } from '@/lib/runtime/connect/savedFile'
import { temporaryFolder } from '../unit/store/testDatabase'

const etcdscope = path.resolve(import.meta.dirname, '../../dist/etcdscope.js')

it.each([
  [{}, []],
  [{ ETCDSCOPE_DEMO: '1' }, [expect.stringContaining('only the demo is recorded')]],
  [{ ETCDCTL_ENDPOINTS: '127.0.0.1:1' }, [expect.stringContaining('the cluster default, which is recorded too')]],
])('says what %j does to the start of a saved context', (variables, notes) => {
  const cwd = temporaryFolder()
  const kubeconfig = path.join(cwd, 'kubeconfig')
  writeFileSync(kubeconfig, 'contexts: [{name: prod}]')
  writeSaved(cwd, 'prod', { name: 'prod', kubernetes: { kubeconfig, context: 'prod' } })

  // The invalid value ends the start after the notes, before anything is served or recorded.
  const env = { KUBECONFIG: kubeconfig, DATABASE_URL: 'file:./etcdscope.db', ETCDSCOPE_NO_OPEN: 'maybe', ...variables }
  const { status, stderr } = spawnSync(process.execPath, [etcdscope, '--context', 'prod'], {
    cwd,
    env,
    encoding: 'utf8',
  })
  expect(stderr.trimEnd().split('\n')).toEqual([
    expect.stringContaining('To test it'),
    ...notes,
    expect.stringContaining('ETCDSCOPE_NO_OPEN must be 1 or 0'),
  ])
  expect(status).toBe(1)
})
