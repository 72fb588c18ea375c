import { ApiserverModel, type ServedChange, type ServedKind } from '../../../support/apiserver/apiserverModel'
import { clusterUid, paths } from '../../../support/apiserver/smallCluster'

/** The objects of a simulated cluster, and the clients that write them. */

export interface Resource extends ServedKind {
  readonly name: string
  readonly keyPrefix: string
}

const resource = (path: string, kind: string, name: string, stored = name): Resource => {
  return {
    path,
    kind,
    name,
    namespaced: path !== paths.namespaces && path !== paths.definitions,
    keyPrefix: `/registry/${stored}/`,
  }
}
const custom = (group: string, plural: string, kind: string) =>
  resource(`/apis/${group}/v1/${plural}`, kind, `${plural}.${group}`, `${group}/${plural}`)

export const namespaces = resource(paths.namespaces, 'Namespace', 'namespaces')
export const definitions = resource(
  paths.definitions,
  'CustomResourceDefinition',
  'customresourcedefinitions.apiextensions.k8s.io',
  'apiextensions.k8s.io/customresourcedefinitions',
)
export const builtIn = [
  namespaces,
  resource(paths.pods, 'Pod', 'pods'),
  resource(paths.secrets, 'Secret', 'secrets'),
  resource(paths.configmaps, 'ConfigMap', 'configmaps'),
  resource('/api/v1/events', 'Event', 'events'),
  resource('/apis/coordination.k8s.io/v1/leases', 'Lease', 'leases.coordination.k8s.io', 'leases'),
]
export const customResources = [
  custom('db.acme.example', 'databases', 'Database'),
  custom('db.acme.example', 'backups', 'Backup'),
  custom('net.acme.example', 'routes', 'Route'),
]
export const allResources = [...builtIn, definitions, ...customResources]

export class Objects {
  readonly model = new ApiserverModel()
  readonly #random: () => number
  /** The creation time of each live object, by path and name. */
  readonly #live = new Map<string, Map<string, string>>(allResources.map(({ path }) => [path, new Map()]))

  constructor(random: () => number) {
    this.#random = random
    for (const one of [...builtIn, definitions]) this.model.serve(one)
    this.put(namespaces, 'kube-system')
  }

  isServed = ({ path }: Resource) => this.model.kinds.has(path)

  put({ path, kind, namespaced }: Resource, name: string): ServedChange {
    const live = this.#live.get(path) as Map<string, string>
    const type = live.has(name) ? 'MODIFIED' : 'ADDED'
    const creationTimestamp = live.get(name) ?? new Date().toISOString().replace(/\.\d+/, '')
    live.set(name, creationTimestamp)
    const uid = name === 'kube-system' ? clusterUid : `${name}-${creationTimestamp}`
    const metadata = { name, ...(namespaced && { namespace: 'shop' }), uid, creationTimestamp }
    const apiVersion = path.split('/').slice(2, -1).join('/')
    return this.model.write(path, type, { kind, apiVersion, metadata, spec: { value: String(this.model.head) } })
  }

  delete({ path, kind, namespaced }: Resource, name: string): void {
    if (!this.#live.get(path)?.delete(name)) return
    this.model.write(path, 'DELETED', { kind, metadata: { name, ...(namespaced && { namespace: 'shop' }) } })
  }

  /** Few names are used, so that keys are often deleted and created again. */
  writeRandomly(): void {
    const served = [...builtIn, ...customResources].filter(this.isServed)
    const target = served[Math.floor(this.#random() * served.length)] as Resource
    const name = `object-${Math.floor(this.#random() * 5)}`
    const roll = this.#random()
    // Some revisions appear in no watch, such as the API server's own leases.
    if (roll < 0.1) this.model.head++
    else if (roll < 0.3) this.delete(target, name)
    else this.put(target, name)
  }

  install(target: Resource): void {
    this.put(definitions, target.name)
    this.model.serve(target)
  }

  uninstall(target: Resource): void {
    for (const name of [...(this.#live.get(target.path)?.keys() ?? [])]) this.delete(target, name)
    this.delete(definitions, target.name)
    this.model.kinds.delete(target.path)
  }
}
