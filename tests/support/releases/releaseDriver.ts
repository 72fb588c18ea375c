import { exec } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { delimiter, dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { isDeepStrictEqual, promisify } from 'node:util'
import { parseAllDocuments } from 'yaml'
import { seededRandom } from '../generators/seededRandom'
import type { ControlPlane } from '../kubernetes/controlPlane'
import { program } from '../processes/programs'
import { type Fields, fieldsOf, titleOf } from './objectFields'
import { chartFiles, choices, deletableObjects, editableFields, manifestsOf, type Values } from './shopChart'

/**
 * Changes one release with the real Helm, kubectl and etcdctl. What it reports comes only from what it did and from the
 * cluster. The control plane needs the `people` as users, and `widgetDefinition`.
 */

export const people = ['alice', 'bob', 'carol']
export const releaseName = 'shop'

export interface HandEdit {
  /** Such as `Deployment shop-1/web`. */
  readonly object: string
  /** A path as in `fieldsOf`, or null if the object was deleted. */
  readonly field: string | null
  /** Undefined for a removal or a deletion. */
  readonly present: unknown
  /** The user. Only an audit log has it. */
  readonly author: string
  /** The field manager, which has the user's name in it. A removal or a deletion leaves none in the object. */
  readonly manager: string
  readonly key: string
  readonly revision: string
}

export interface EditInEffect extends HandEdit {
  /** What the deployed revision gives the field: the chart's value, the server's default, or undefined. */
  readonly managed: unknown
  readonly isInChart: boolean
}

/** The fields of each object by its title. A plain key is its own title, and has the one field `value`. */
export type ClusterState = Map<string, Fields>

const keyFolders = { ConfigMap: 'configmaps', Deployment: 'deployments', Service: 'services/specs' }
const collections = [
  ...['services', 'configmaps', 'secrets'].map((resource) => `/api/v1/namespaces/*/${resource}`),
  '/apis/apps/v1/namespaces/*/deployments',
  '/apis/example.com/v1/namespaces/*/widgets',
  '/apis/rbac.authorization.k8s.io/v1/clusterroles',
]

export class ReleaseDriver {
  readonly namespace: string
  readonly random: () => number
  /** What was done so far, for the message of a failure. */
  readonly log: string[] = []
  #values: Values
  #edits: HandEdit[] = []
  #writes = 0
  readonly #env: NodeJS.ProcessEnv

  constructor(
    private readonly plane: ControlPlane,
    private readonly folder: string,
    seed: number,
  ) {
    this.namespace = `shop-${seed}`
    this.random = seededRandom(seed)
    const chosen = Object.entries(choices).map(([name, values]) => [name, this.pick<unknown>(values)])
    this.#values = { ...Object.fromEntries(chosen), build: 0 }
    mkdirSync(join(folder, 'chart/templates'), { recursive: true })
    for (const [name, content] of Object.entries(chartFiles)) writeFileSync(join(folder, 'chart', name), content)
    this.#env = {
      PATH: [dirname(program('kubectl')), dirname(program('helm')), process.env.PATH].join(delimiter),
      HOME: folder,
      KUBECONFIG: plane.kubeconfig,
      ETCDCTL_CACERT: plane.etcd.certificates?.caFile,
    }
  }

  pick<T>(list: readonly T[]): T {
    return list[Math.floor(this.random() * list.length)]
  }

  /** Runs a command with `sh` in the driver's folder, and rejects if it fails. */
  async run(command: string): Promise<string> {
    return (await promisify(exec)(command, { cwd: this.folder, env: this.#env })).stdout
  }

  /**
   * Installs or upgrades the release with a new image and some other values. Returns the write of that image. `alter` can
   * change the list of manifests.
   */
  async upgrade(
    isServerSide: boolean,
    given: Partial<Values> = {},
    alter = (_objects) => {},
  ): Promise<{ key: string; revision: string }> {
    const changed = Object.entries(choices)
      .filter(() => this.random() < 0.4)
      .map(([name, values]) => [name, this.pick<unknown>(values)])
    this.#values = { ...this.#values, ...Object.fromEntries(changed), ...given, build: this.#values.build + 1 }
    const objects = manifestsOf(this.namespace, this.#values)
    alter(objects)
    writeFileSync(join(this.folder, 'values.json'), JSON.stringify({ objects }))
    const method = isServerSide ? '--server-side=true --force-conflicts' : '--server-side=false'
    this.log.push(`upgrade ${method} ${JSON.stringify(this.#values)}`)
    const flags = `-n ${this.namespace} --create-namespace -f values.json --history-max=0 --disable-openapi-validation ${method}`
    await this.run(`helm upgrade --install ${releaseName} ./chart ${flags}`)
    await this.forgetOverwritten()
    const key = this.#keyOf('Deployment', 'web')
    return { key, revision: await this.#since(key, (value) => value?.includes(`web:${this.#values.build}`) ?? false) }
  }

  /** Edits a random field. Returns null if its object is gone, or if the edit would change nothing. */
  async editByHand(editable = this.pick(editableFields)): Promise<HandEdit | null> {
    const { kind, name, field } = editable
    const value = editable.valueOf(++this.#writes)
    const fields = (await this.objects()).get(`${kind} ${this.namespace}/${name}`)
    if (fields === undefined || fields.get(field) === value) return null
    const patch = ['--type', kind === 'Widget' ? 'merge' : 'strategic', '-p', JSON.stringify(editable.patchOf(value))]
    const args = ['patch', ...patch, '-o', 'jsonpath={.metadata.resourceVersion}']
    return this.#byHand({ kind, name, field, value }, (manager) => [...args, `--field-manager=${manager}`])
  }

  /** Deletes a random object. Returns null if it is gone already. */
  async deleteByHand(object = this.pick(deletableObjects)): Promise<HandEdit | null> {
    const [kind, name] = object.split('/')
    if (!(await this.objects()).has(`${kind} ${this.namespace}/${name}`)) return null
    return this.#byHand({ kind, name, field: null, value: undefined }, () => ['delete'])
  }

  async #byHand({ kind, name, field, value }, argsOf: (manager: string) => string[]): Promise<HandEdit> {
    const author = this.pick(people)
    const manager = `kubectl-${author}`
    const written = await this.plane.kubectl([
      ...argsOf(manager),
      kind,
      name,
      '-n',
      this.namespace,
      `--token=token-of-${author}`,
    ])
    const [object, key] = [`${kind} ${this.namespace}/${name}`, this.#keyOf(kind, name)]
    const revision = field === null ? await this.#since(key, (stored) => stored === undefined) : written
    const edit = { object, field, present: value, author, manager, key, revision }
    this.log.push(`${author} at ${edit.revision}: ${object} ${field === null ? 'deleted' : `${field} = ${value}`}`)
    this.#edits.push(edit)
    return edit
  }

  /** Puts or deletes up to `maxKeys` plain keys in one transaction. Returns one of them. */
  async transact(maxKeys: number): Promise<{ key: string; revision: string }> {
    const existing = await this.#plainKeys()
    const first = Math.floor(this.random() * 4)
    const count = 1 + Math.floor(this.random() * maxKeys)
    const keys = Array.from({ length: count }, (_, at) => `/config/${this.namespace}/${(first + at) % 4}`)
    const writes = keys.map((key) =>
      existing.has(key) && this.random() < 0.3 ? `del ${key}` : `put ${key} value-${++this.#writes}`,
    )
    this.log.push(`transaction: ${writes.join(', ')}`)
    writeFileSync(join(this.folder, 'writes.txn'), `\n${writes.join('\n')}\n\n\n`)
    const output = await this.run(`etcdctl --endpoints=${this.plane.etcd.endpoints[0]} txn -w json < writes.txn`)
    return { key: this.pick(keys), revision: String(JSON.parse(output).header.revision) }
  }

  /** Call this after a Helm rollback. An edit that Helm has overwritten never comes back. */
  async forgetOverwritten(): Promise<void> {
    const lasting = this.#lasting(await this.objects())
    this.#edits = this.#edits.filter((edit) => lasting.some((other) => isSameField(edit, other)))
  }

  /** Call this after the undo of an edit, which can bring an earlier one back into effect. */
  forget(edit: HandEdit): void {
    this.#edits = this.#edits.filter((other) => other !== edit)
  }

  /** The newest edit of each field, if the cluster still has its value. */
  #lasting(state: ClusterState): HandEdit[] {
    return this.#edits
      .filter((edit) => edit === this.#edits.findLast((other) => isSameField(edit, other)))
      .filter(({ object, field, present }) =>
        field === null ? !state.has(object) : state.has(object) && state.get(object)?.get(field) === present,
      )
  }

  /** The hand edits because of which the cluster differs from the deployed revision. */
  async editsInEffect(): Promise<EditInEffect[]> {
    const rendered = await this.run(`helm get manifest ${releaseName} -n ${this.namespace}`)
    const manifests = parseAllDocuments(rendered).flatMap((document) => document.toJS() ?? [])
    const defaulted = await this.#withDefaults(manifests)
    return this.#lasting(await this.objects()).flatMap((edit) => {
      const at = manifests.findIndex((manifest) => titleOf(manifest) === edit.object)
      if (at === -1) return []
      if (edit.field === null) return { ...edit, managed: manifests[at], isInChart: true }
      const managed = fieldsOf(defaulted[at]).get(edit.field)
      const isInChart = fieldsOf(manifests[at]).has(edit.field)
      return isDeepStrictEqual(managed, edit.present) ? [] : { ...edit, managed, isInChart }
    })
  }

  /** Asks the API server what it would make of each manifest. */
  async #withDefaults(manifests): Promise<object[]> {
    const items = manifests.map((one) => ({ ...one, metadata: { ...one.metadata, name: `dry-${one.metadata.name}` } }))
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
    const created = await this.plane.kubectl(['create', '--dry-run=server', '-o', 'json', '-f', '-'], list)
    return created.split(/^(?={)/m).map((part) => JSON.parse(part))
  }

  /** The objects of the chart that exist. */
  async objects(): Promise<ClusterState> {
    const lists = await Promise.all(
      collections.map(async (path) => {
        const url = `${this.plane.address}${path.replace('*', this.namespace)}?labelSelector=tier%3Dshop`
        const { apiVersion, kind, items } = await this.#request(url)
        return items.map((item) => ({ apiVersion, kind: kind.replace(/List$/, ''), ...item }))
      }),
    )
    const own = lists.flat().filter(({ metadata }) => (metadata.namespace ?? metadata.name) === this.namespace)
    return new Map(own.map((object) => [titleOf(object), fieldsOf(object)]))
  }

  async #plainKeys(): Promise<ClusterState> {
    const { kvs = [] } = await this.#get(`/config/${this.namespace}/`, {
      range_end: btoa(`/config/${this.namespace}0`),
    })
    return new Map(kvs.map(({ key, value }) => [atob(key), new Map([['value', atob(value)]])]))
  }

  async state(): Promise<ClusterState> {
    return new Map([...(await this.objects()), ...(await this.#plainKeys())])
  }

  async revision(): Promise<bigint> {
    return BigInt((await this.#get('none')).header.revision)
  }

  #get(key: string, options: object = {}) {
    return this.#request(`${this.plane.etcd.endpoints[0]}/v3/kv/range`, { key: btoa(key), ...options })
  }

  /** Reads go over HTTPS, because starting kubectl or etcdctl for each would take most of the test's time. */
  async #request(url: string, body?: object) {
    const ca = this.plane.etcd.certificates?.ca
    const options = body ? { method: 'POST' } : { headers: { authorization: `Bearer token-of-${people[0]}` } }
    const sent = request(url, { ca, ...options }).end(body && JSON.stringify(body))
    const [response] = await once(sent, 'response')
    if (response.statusCode !== 200) throw new Error(`${url}: ${await text(response)}`)
    return JSON.parse(await text(response))
  }

  /** The revision since which a key's value, or its absence, has passed a test. Controllers write it too. */
  async #since(key: string, isWanted: (value: string | undefined) => boolean): Promise<string> {
    for (let revision = await this.revision(); ; revision--) {
      const [found] = (await this.#get(key, { revision: String(revision) })).kvs ?? []
      if (!isWanted(found && atob(found.value))) return String(revision + 1n)
      if (found !== undefined) revision = BigInt(found.mod_revision)
    }
  }

  #keyOf(kind: string, name: string): string {
    return `/registry/${keyFolders[kind] ?? 'example.com/widgets'}/${this.namespace}/${name}`
  }
}

const isSameField = (a: HandEdit, b: HandEdit) => a.object === b.object && a.field === b.field
