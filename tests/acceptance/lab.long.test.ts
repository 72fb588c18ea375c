// @module-tag etcd
// @module-tag kubernetes
// @module-tag lab

import { execFile, execFileSync, spawn } from 'node:child_process'
import { chmodSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { buildImage } from '../support/deploy/containerImage'
import { chart, helm } from '../support/deploy/helmChart'
import { openSituations } from '../support/history/recordedSituations'
import { scoreExplanations } from '../support/history/scoreExplanations'
import { writeRecording } from '../support/history/situationRecording'
import { keptRecording } from '../support/keptRecordings'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { report } from '../support/longRun'
import { freePorts } from '../support/network/freePorts'
import { program } from '../support/processes/programs'
import { until } from '../support/until'
import { containerSituations } from './lab/containerSituations'
import { guestTimeoutMs, startGuest } from './lab/guest'
import { labSite } from './lab/labSite'
import { reportedSituations } from './lab/reportedSituations'
import { recordSituations } from './situations/recordSituations'

const projectDir = path.resolve(import.meta.dirname, '../..')
const timeout = 4 * guestTimeoutMs

it.each(Object.entries({ containerSituations, reportedSituations }))(
  'explains the %s',
  { timeout },
  async (title, situations) => {
    const recording = await recordSituations(1, situations, labSite)
    writeRecording(recording, keptRecording(`${title}.br`))
    expect(recording.failures).toEqual([])
    const history = await openSituations('apiserver', recording)
    const score = await scoreExplanations(history).finally(() => history.close())
    report(score.report)
    expect(score.rightShare).toBeGreaterThanOrEqual(0.9)
    expect([...score.wrong, ...score.blamedHealthy]).toEqual([])
  },
)

/** Builds the image of the last commit by the steps of the Dockerfile, with this machine's Node.js as its base. */
async function packedImage(folder: string): Promise<string> {
  const [clone, file] = [path.join(folder, 'clone'), path.join(folder, 'etcdscope.tar')]
  execFileSync('git', ['clone', '--quiet', projectDir, clone])
  const image = await buildImage(path.join(clone, 'deploy/Dockerfile'), clone, path.join(folder, 'stages'))
  const config = {
    User: image.user.join(':'),
    WorkingDir: image.folder,
    Entrypoint: image.entrypoint,
    Cmd: image.command,
    Env: Object.entries(image.env).map((pair) => pair.join('=')),
  }
  const pack = path.join(import.meta.dirname, 'lab/packImage.sh')
  await promisify(execFile)('bash', [pack, image.root, file, JSON.stringify(config), 'lab.invalid/etcdscope:1'])
  return file
}

it('runs the chart, which records and keeps its data across a restart', { timeout, tags: ['helm'] }, async () => {
  const plane = await startControlPlane({ users: ['system:node:localhost'], withScheduler: true })
  onTestFinished(() => plane.stop())
  chmodSync(plane.kubeconfig, 0o600)
  const [kubeletPort, port] = await freePorts(2)
  const guest = await startGuest(plane, { images: [await packedImage(plane.etcd.folder)], kubeletPort })
  onTestFinished(() => guest.powerOff())
  const kubectl = (...args: string[]) => plane.kubectl(['--namespace=etcdscope', ...args])
  const onGuest = { nodeSelectorTerms: [{ matchExpressions: [{ key: 'pool', operator: 'Exists' }] }] }
  const spec = {
    capacity: { storage: '20Gi' },
    accessModes: ['ReadWriteOnce'],
    local: { path: '/srv' },
    nodeAffinity: { required: onGuest },
  }
  await plane.kubectl(
    ['create', '-f-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'data' }, spec }),
  )
  const values = { image: { repository: 'lab.invalid/etcdscope', tag: '1' } }
  await helm(['install', 'etcdscope', chart, '--namespace=etcdscope', '--create-namespace'], values, plane.kubeconfig)

  const address = `http://127.0.0.1:${port}`
  async function forwardWhenReady() {
    await kubectl('rollout', 'status', 'deployment/etcdscope', `--timeout=${guestTimeoutMs}ms`)
    const args = [
      '--kubeconfig',
      plane.kubeconfig,
      '-n',
      'etcdscope',
      'port-forward',
      'service/etcdscope',
      `${port}:80`,
    ]
    const forward = spawn(program('kubectl'), args, { stdio: 'ignore' })
    onTestFinished(() => void forward.kill())
    await until(
      'the port forward',
      () =>
        fetch(`${address}/readyz`).then(
          ({ ok }) => ok,
          () => false,
        ),
      guestTimeoutMs,
    )
    return forward
  }
  const first = await forwardWhenReady()
  const [, link] = await until('the sign-in link', async () =>
    /sign in +\S+link=([\w-]+)/.exec(await kubectl('logs', 'deployment/etcdscope')),
  )
  const session = await fetch(`${address}/api/v1/session/link`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin: address },
    body: JSON.stringify({ link, name: 'admin', password: 'a long password for the lab' }),
  })
  expect(session.ok, await session.text()).toBe(true)
  const headers = {
    cookie: session.headers
      .getSetCookie()
      .map((one) => one.split(';')[0])
      .join('; '),
  }
  /** Creates and deletes a ConfigMap, so that a later read of the cluster cannot find it. */
  async function record(name: string) {
    await kubectl('create', 'configmap', name)
    await until(`${name} to be created`, async () => (await opsOf(name)).length === 1, guestTimeoutMs)
    await kubectl('delete', 'configmap', name)
    await until(`${name} to be deleted`, async () => (await opsOf(name)).length === 2, guestTimeoutMs)
  }
  async function opsOf(name: string): Promise<string[]> {
    const search = new URLSearchParams({ key: `/registry/configmaps/etcdscope/${name}` })
    const response = await fetch(`${address}/api/v1/clusters/kubernetes/changes?${search}`, { headers })
    return ((await response.json()).items ?? []).map(({ op }) => op)
  }
  const restarts = () => kubectl('get', 'pods', '-ojsonpath={.items[*].status.containerStatuses[*].restartCount}')
  await record('before')
  const recorded = await opsOf('before')
  expect(await restarts()).toBe('0')

  first.kill()
  await kubectl('delete', 'pods', '--all')
  await forwardWhenReady()
  await record('after')
  expect(await opsOf('before')).toEqual(recorded)
  expect(await restarts()).toBe('0')
  report(await kubectl('logs', 'deployment/etcdscope'))
})
