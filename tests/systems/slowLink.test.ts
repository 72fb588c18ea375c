// @module-tag etcd
// @module-tag kubernetes

import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { apiLimits } from '../../lib/apiserver'
import { type ApiRecording, createApiRecording } from '../support/apiserver/apiRecording'
import { testClusterName } from '../support/collector/collectorHarness'
import { incompressible } from '../support/generators/incompressible'
import { allChanges, recordedCluster } from '../support/history/readHistory'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { startSlowLink } from '../support/network/slowLink'
import { untilValue } from '../support/until'

/** A revision survives for 6 to 12 seconds here, in which the link carries 2.4 to 4.8 MB. */
const bytesPerSecond = 400_000
const templates = (kind: string) => (name: string, text: string) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, namespace: 'default', annotations: { text } },
})
const large = {
  configmaps: templates('ConfigMap'),
  endpoints: templates('Endpoints'),
  limitranges: templates('LimitRange'),
  resourcequotas: templates('ResourceQuota'),
  secrets: templates('Secret'),
  serviceaccounts: templates('ServiceAccount'),
}
const apiserverFlags = ['--etcd-compaction-interval=6s']
let plane: ControlPlane

async function create(resource: keyof typeof large, prefix: string, count: number, textOf: (name: string) => string) {
  const names = Array.from({ length: count }, (_, at) => `${prefix}-${at}`)
  const items = names.map((name) => large[resource](name, textOf(`${resource}/${name}`)))
  await plane.kubectl(['create', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
}

beforeAll(async () => {
  plane = await startControlPlane({ withControllers: false, apiserverFlags })
  // Each resource needs about 1.1 MB after compression.
  for (const resource of Object.keys(large))
    await create(resource, 'random', 15, (name) => incompressible(name, 100_000))
  await create('configmaps', 'repetitive', 100, () => 'level = debug\n'.repeat(10_000))
}, 300_000)
afterAll(() => plane?.stop())

async function recordOverSlowLink() {
  const link = await startSlowLink(Number(new URL(plane.address).port), bytesPerSecond)
  onTestFinished(link.stop)
  const kubeconfig = path.join(plane.etcd.folder, `slow-${link.port}`)
  const direct = await readFile(plane.kubeconfig, 'utf8')
  await writeFile(kubeconfig, direct.replace(plane.address, `https://127.0.0.1:${link.port}`))
  const limits = { ...apiLimits, pageObjects: 5, frontiersEveryMs: 200, retryAloneMs: 2_000 }
  const recording = await createApiRecording('', { kubernetes: { kubeconfig, context: null }, limits })
  onTestFinished(recording.dispose)
  recording.start()
  return { link, recording }
}

async function recordedRows({ reader }: ApiRecording) {
  return allChanges(reader, await recordedCluster(reader, testClusterName), 1)
}

/** Waits until the recorded objects of the resources are those that kubectl lists. */
async function untilRecorded(recording: ApiRecording, resources: readonly string[]): Promise<void> {
  const listed = await plane.kubectl(['get', resources.join(), '-n', 'default', '-o', 'name'])
  const expected = listed.trim().split('\n').sort()
  const names = async () =>
    (await recordedRows(recording))
      .filter(({ resource, namespace }) => resources.includes(resource ?? '') && namespace === 'default')
      .map(({ resource, name }) => `${resource === 'endpoints' ? resource : resource?.slice(0, -1)}/${name}`)
  await expect.poll(async () => [...new Set(await names())].sort()).toEqual(expected)
}

const unreadable = ({ view }: ApiRecording) =>
  Object.fromEntries((view.view()?.unreadable ?? []).map(({ resource, reason }) => [resource, reason]))

it('ends a first read and a re-list that outlast their revision, and downloads little twice', async () => {
  const { link, recording } = await recordOverSlowLink()
  const progress = await untilValue(
    'progress',
    () => recording.status.view(null).backfill?.keys?.resources,
    (resources) => (resources?.listed ?? 0) > 0,
  )
  expect(progress?.listed).toBeLessThan(progress?.total)

  await recording.recorded(1n)
  expect(unreadable(recording)).toMatchObject({ serviceaccounts: 'unlisted' })
  await untilRecorded(recording, Object.keys(large))
  await expect.poll(() => unreadable(recording)).toEqual({})

  expect((await recordedRows(recording)).filter(({ op }) => op === 'delete')).toEqual([])
  const { gaps, epochs } = await recordedCluster(recording.reader, testClusterName)
  expect(epochs).toHaveLength(1)
  const late = gaps.filter(({ kind }) => kind === 'first-list').flatMap(({ keyPrefixes }) => keyPrefixes)
  expect(late).toContain('/registry/serviceaccounts/')
  expect(late).not.toContain('/registry/deployments/')
  // The objects have 23 MB as JSON, and 7 MB after compression.
  expect(link.bytesDown).toBeLessThan(13_000_000)

  // A restart expires every watch, so all resources are listed again.
  await recording.stop()
  await create('serviceaccounts', 'unseen', 1, () => '')
  await plane.kubectl(['delete', 'secret', 'random-0'])
  await plane.restartApiserver(apiserverFlags)
  recording.start()
  await untilRecorded(recording, ['serviceaccounts'])
  const deleted = async () =>
    (await recordedRows(recording)).filter(({ op }) => op === 'delete').map(({ key }) => String(Buffer.from(key)))
  await expect.poll(deleted).toEqual(['/registry/secrets/default/random-0'])
  expect(recording.log.join('\n')).not.toContain('scope.exclude')
}, 300_000)

it('records the other resources if one cannot finish, and that one when the link is faster', async () => {
  await create('limitranges', 'more', 80, (name) => incompressible(name, 100_000))
  const { link, recording } = await recordOverSlowLink()

  await expect.poll(() => unreadable(recording)).toEqual({ limitranges: 'too-slow' })
  await untilRecorded(
    recording,
    Object.keys(large).filter((name) => name !== 'limitranges'),
  )
  expect(recording.log.join('\n')).toMatch(/limitranges.*scope\.exclude/)

  link.setRate(Number.POSITIVE_INFINITY)
  await untilRecorded(recording, ['limitranges'])
  await expect.poll(() => unreadable(recording)).toEqual({})
  expect((await recordedRows(recording)).filter(({ op }) => op === 'delete')).toEqual([])
}, 400_000)
