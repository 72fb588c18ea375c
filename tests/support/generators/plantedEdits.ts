/** The places where users put free text. None has a name that suggests a credential. */

const object = (apiVersion: string, kind: string, content: object) => ({
  apiVersion,
  kind,
  metadata: { name: 'x' },
  ...content,
})
export const configMap = (data: object, metadata = {}) =>
  ['/registry/configmaps/shop', object('v1', 'ConfigMap', { data, metadata: { name: 'x', ...metadata } })] as const
export const deployment = (container: object, { replicas = 1, metadata = {} } = {}) =>
  [
    '/registry/deployments/shop',
    object('apps/v1', 'Deployment', {
      spec: { replicas, template: { metadata, spec: { containers: [{ name: 'web', ...container }] } } },
    }),
  ] as const
export const custom = (content: object) =>
  ['/registry/example.io/widgets/shop', object('example.io/v1', 'Widget', content)] as const
export const plain = (value: object | string) => ['/app', value] as const

/** The prefix of a key, and its value. */
export type Version = readonly [string, object | string]

/** `list` ends with `text`, and its length differs between versions. */
export const places: readonly ((text: string, list: string[]) => Version)[] = [
  (text) => configMap({ db: text }),
  (text) => configMap({ image: text, replicas: text }),
  (text) => configMap({ 'values.yaml': `env:\n- name: DB\n  value: ${text}\n` }),
  (text) => configMap({ 'app.ini': `[db]\nlogin = ${text}\n` }),
  (text) => configMap({ users: `ada\n${text}=admin\n` }),
  (text) => configMap({}, { labels: { db: text }, annotations: { image: text } }),
  (text, list) => configMap({}, { labels: { [`db${list.length}`]: text } }),
  (text) => deployment({ env: [{ name: 'DB', value: text }] }),
  (text) => deployment({ args: [`--db=${text}`] }),
  (text) => deployment({ command: ['login', text, `-p${text}`] }),
  (_, list) => deployment({ args: list.map((text) => `--db=${text}`) }),
  (text) => deployment({ livenessProbe: { httpGet: { path: `/${text}`, httpHeaders: [{ name: 'X', value: text }] } } }),
  (text) => deployment({}, { metadata: { annotations: { image: text, type: text } } }),
  (text) => custom({ spec: { type: text, pin: Number(text) || text } }),
  (text) => custom({ spec: { clients: [{ key: text }] } }),
  (_, list) => custom({ spec: { clients: list } }),
  (_, list) => custom({ data: list }),
  (text) => custom({ status: { login: text, conditions: [{ type: 'Ready', status: text, reason: text }] } }),
  (text) => ['/registry/events/shop', object('v1', 'Event', { reason: 'Failed', message: `cannot use ${text}` })],
  (text) => plain(text),
  (text) => plain(`created, ${text}`),
  (text) => plain({ db: text, spec: { image: text } }),
  (_, list) => plain(list),
  (text) => plain(`db: ${text}\nmode: fast\n`),
  (text) => plain(`${text}: admin\nmode: fast\n`),
]
