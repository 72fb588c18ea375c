import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream'
import { freePorts } from '../network/freePorts'
import { until } from '../until'
import type { ControlPlane } from './controlPlane'

/** A fault of a control plane. Both methods can be repeated. Most need every API server to reach etcd. */
export interface Imperfection {
  break(): Promise<void>
  repair(): Promise<void>
}

export const applyObjects = (plane: ControlPlane, ...items: object[]) =>
  plane.kubectl(['apply', '--validate=false', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))

/** The caches of the API servers notice a change a moment after etcd does. */
async function untilListing(plane: ControlPlane, route: string, succeeds: boolean): Promise<void> {
  for (const { kubeconfig } of plane.apiservers) {
    await until(`the list of ${route} to ${succeeds ? 'succeed' : 'fail'}`, async () => {
      const { code } = await plane.tryKubectl(['--kubeconfig', kubeconfig, 'get', '--raw', route])
      return (code === 0) === succeeds
    })
  }
}

/** Writes a value that the API server cannot read. It sorts after a readable object, so a list of one still succeeds. */
function unreadableValue(plane: ControlPlane, kind: 'Secret' | 'ConfigMap', name: string, value: string): Imperfection {
  const plural = `${kind.toLowerCase()}s`
  const key = `/registry/${plural}/default/${name}`
  return {
    async break() {
      await applyObjects(plane, { apiVersion: 'v1', kind, metadata: { name: 'a-readable', namespace: 'default' } })
      await plane.etcd.etcdctl('put', key, value)
      await untilListing(plane, `/api/v1/${plural}`, false)
    },
    async repair() {
      await plane.etcd.etcdctl('del', key)
      await untilListing(plane, `/api/v1/${plural}`, true)
    },
  }
}

/** The Secret default/retired-key is encrypted with a key that the API servers do not have. */
export const undecryptableSecret = (plane: ControlPlane) =>
  unreadableValue(plane, 'Secret', 'retired-key', 'k8s:enc:aescbc:v1:retired:x')

/** The ConfigMap default/garbage is neither protobuf nor JSON. */
export const undecodableObject = (plane: ControlPlane) =>
  unreadableValue(plane, 'ConfigMap', 'garbage', 'not an object')

/**
 * Nothing listens at the conversion webhook of widgets.example.com. The Widget default/old is stored as v1, so reading
 * it as the preferred v2 needs the webhook. The repair switches to conversion without a webhook.
 */
export function deadWebhook(plane: ControlPlane): Imperfection {
  const route = '/apis/example.com/v2/widgets'
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const define = (conversion: object, stored: string) =>
    applyObjects(plane, {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'widgets.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { plural: 'widgets', kind: 'Widget' },
        versions: ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === stored, schema })),
        conversion,
      },
    })
  let hasWidget = false
  async function repair(): Promise<void> {
    await define({ strategy: 'None' }, hasWidget ? 'v2' : 'v1')
    await untilListing(plane, route, true)
    if (hasWidget) return
    const widget = JSON.stringify({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'old' } })
    await plane.kubectl(['create', '--raw', '/apis/example.com/v1/namespaces/default/widgets', '-f', '-'], widget)
    hasWidget = true
  }
  return {
    repair,
    async break() {
      if (!hasWidget) await repair()
      const [port] = await freePorts(1)
      const webhook = { conversionReviewVersions: ['v1'], clientConfig: { url: `https://127.0.0.1:${port}/convert` } }
      await define({ strategy: 'Webhook', webhook }, 'v2')
      await untilListing(plane, route, false)
    },
  }
}

/** RBAC allows names that are not DNS names, and identity providers produce them. */
export function unusualNames(plane: ControlPlane): Imperfection {
  const apiGroup = 'rbac.authorization.k8s.io'
  const items = ['ada@example.com', 'oidc:Platform Team', 'grace+ops@example.com'].flatMap((name) =>
    ['ClusterRole', 'Role'].flatMap((kind) => {
      const common = {
        apiVersion: `${apiGroup}/v1`,
        metadata: { name, ...(kind === 'Role' && { namespace: 'default' }) },
      }
      const subjects = [{ apiGroup, kind: 'User', name }]
      return [
        { ...common, kind, rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['list'] }] },
        { ...common, kind: `${kind}Binding`, roleRef: { apiGroup, kind, name }, subjects },
      ]
    }),
  )
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
  return {
    break: async () => void (await applyObjects(plane, ...items)),
    repair: async () => void (await plane.kubectl(['delete', '--ignore-not-found', '-f', '-'], list)),
  }
}

/** Every member of etcd is killed. The API servers keep running. */
export function deadEtcd({ etcd }: ControlPlane): Imperfection {
  return {
    break: async () => void (await Promise.all(etcd.members.map((member) => member.kill('SIGKILL')))),
    repair: async () => void (await Promise.all(etcd.members.map((member) => member.pid ?? member.start()))),
  }
}

/**
 * The first API server keeps running, but cannot reach etcd. To put a proxy between them, the first call of either
 * method restarts that API server. So does the first call after any other restart.
 */
export function cutOffApiserver({ apiservers: [apiserver], etcd }: ControlPlane): Imperfection {
  const sockets = new Set<Socket>()
  let isCut = false
  const proxy = createServer((socket) => {
    if (isCut) return socket.destroy()
    sockets.add(socket.once('close', () => sockets.delete(socket)))
    pipeline(socket, connect(Number(new URL(etcd.endpoints[0] ?? '').port), '127.0.0.1'), socket, () => undefined)
  })
  async function insertProxy(): Promise<void> {
    if (sockets.size > 0 || isCut) return
    if (!proxy.listening) await once(proxy.listen(0, '127.0.0.1').unref(), 'listening')
    await apiserver?.stop()
    await apiserver?.start(undefined, [`https://127.0.0.1:${(proxy.address() as AddressInfo).port}`])
  }
  return {
    async break() {
      await insertProxy()
      isCut = true
      for (const socket of sockets) socket.destroy()
    },
    async repair() {
      await insertProxy()
      isCut = false
      await until('the API server to reach etcd', () => sockets.size > 0)
    },
  }
}
