/** Fills an etcd with a large Kubernetes cluster, made of copies of the recorded objects. */
import { createHash } from 'node:crypto'
import type { Etcd3 } from 'etcd3'
import { liveKeysAt, readRecordedHistory, readRecordedLists } from '../support/history/recordedHistory'

const podsPerApplication = 3
const applicationsPerNamespace = 20
/** An application has six objects, and etcd accepts 128 operations and 1.5 MiB in a transaction. */
const applicationsPerTransaction = 20
const podsPerNode = 100
const changedApplications = 300
const pendingPod = '/registry/pods/team-0/too-large'

type Put = readonly [key: string, value: string | Buffer]

const lists = readRecordedLists()
const itemsOf = (path: string) => {
  const { kind, apiVersion, items } = lists[path]
  return items.map((item) => ({ kind: kind.replace(/List$/, ''), apiVersion, ...item }))
}
const [replicaSets, pods, configMaps] = ['/apis/apps/v1/replicasets', '/api/v1/pods', '/api/v1/configmaps'].map(itemsOf)
const ownedBy = (owner, objects) =>
  objects.filter(({ metadata }) => metadata.ownerReferences?.[0].uid === owner.metadata.uid)

/** Each recorded Deployment with a ReplicaSet that has Pods. */
const templates = itemsOf('/apis/apps/v1/deployments').flatMap((deployment) => {
  const replicaSet = ownedBy(deployment, replicaSets).findLast((one) => ownedBy(one, pods).length > 0)
  return replicaSet === undefined ? [] : [{ deployment, replicaSet, pods: ownedBy(replicaSet, pods) }]
})

const uidOf = (key: string) =>
  createHash('md5')
    .update(key)
    .digest('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')

/** Returns a Deployment, its ReplicaSet, three Pods and a ConfigMap, stored as JSON. */
export function applicationOf(index: number): Put[] {
  const template = templates[index % templates.length]
  const namespace = `team-${Math.floor(index / applicationsPerNamespace)}`
  const puts: Put[] = []
  const copy = (resource: string, object, name: string, owner?) => {
    const key = `/registry/${resource}/${namespace}/${name}`
    const ownerReferences = owner && [{ ...object.metadata.ownerReferences[0], name: owner.name, uid: owner.uid }]
    const metadata = {
      ...object.metadata,
      name,
      namespace,
      uid: uidOf(key),
      ownerReferences,
      resourceVersion: undefined,
    }
    puts.push([key, JSON.stringify({ ...object, metadata })])
    return metadata
  }
  const name = `${template.deployment.metadata.name}-${index}`
  const deployment = copy('deployments', template.deployment, name)
  const hash = template.replicaSet.metadata.labels['pod-template-hash']
  const replicaSet = copy('replicasets', template.replicaSet, `${name}-${hash}`, deployment)
  for (let at = 0; at < podsPerApplication; at++) {
    copy('pods', template.pods[at % template.pods.length], `${replicaSet.name}-${at}`, replicaSet)
  }
  copy('configmaps', configMaps[index % configMaps.length], `${name}-config`)
  return puts
}

/** Writes the recorded cluster, plus enough applications to add `podCount` Pods, and then compacts. */
export async function loadLargeCluster(client: Etcd3, podCount: number): Promise<void> {
  let revision = '0'
  const write = async (puts: readonly Put[]) => {
    const success = puts.map(([key, value]) => ({ request_put: { key: Buffer.from(key), value: Buffer.from(value) } }))
    revision = (await client.kv.txn({ success })).header.revision
  }
  for (const [key, { value }] of liveKeysAt(readRecordedHistory(), 2n ** 62n)) await write([[key, value]])
  const applications = Array.from({ length: Math.ceil(podCount / podsPerApplication) }, (_, index) => index)
  while (applications.length > 0) await write(applications.splice(0, applicationsPerTransaction).flatMap(applicationOf))
  await client.kv.compact({ revision, physical: true })
}

/** Adds Nodes, changes some applications twice, and adds a Pod that no Node has room for. */
export async function changeLargeCluster(client: Etcd3, pods: number): Promise<void> {
  const [node] = readRecordedLists()['/api/v1/nodes'].items
  const nodes = Array.from({ length: pods / podsPerNode }, (_, index) => {
    const metadata = { ...node.metadata, name: `node-${index}`, uid: `node-${index}`, resourceVersion: undefined }
    return [`/registry/minions/${metadata.name}`, JSON.stringify({ ...node, kind: 'Node', apiVersion: 'v1', metadata })]
  })
  const objects = Array.from({ length: changedApplications }, (_, index) => applicationOf(index)).flat()
  const annotated = (step: number) =>
    objects.map(([key, value]) => {
      const object = JSON.parse(String(value))
      object.metadata.annotations = { ...object.metadata.annotations, changed: `${Date.now()}-${step}` }
      return [key, JSON.stringify(object)]
    })
  for (const puts of [nodes, annotated(1), annotated(2)]) {
    while (puts.length > 0) await Promise.all(puts.splice(0, 100).map(([key, value]) => client.put(key).value(value)))
  }
  const creationTimestamp = new Date().toISOString()
  const message = `0/${pods / podsPerNode} nodes are available: ${pods / podsPerNode} Insufficient cpu.`
  await client.delete().key(pendingPod)
  await client.put(pendingPod).value(
    JSON.stringify({
      kind: 'Pod',
      apiVersion: 'v1',
      metadata: { name: 'too-large', namespace: 'team-0', uid: creationTimestamp, creationTimestamp },
      spec: { containers: [{ name: 'app', image: 'app:1', resources: { requests: { cpu: '1' } } }] },
      status: {
        phase: 'Pending',
        conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }],
      },
    }),
  )
}
