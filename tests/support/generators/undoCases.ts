import { isDeepStrictEqual } from 'node:util'

/**
 * Generates an edit, later edits and the expected undo. An object is modelled as a flat map of slots, each of which is
 * one value for Kubernetes. The expectation only compares slots, so it shares nothing with the code that merges objects.
 */

type Model = Map<string, unknown>
type Random = () => number

const optional = (...values: unknown[]) => [undefined, ...values]
const expression = (key: string, ...values: string[]) => ({ key, operator: 'In', values })
const selectors = [
  {},
  { matchLabels: { app: 'a' } },
  { matchLabels: { app: 'a', tier: 'b' } },
  { matchLabels: { tier: 'b' } },
  { matchLabels: { app: 'a' }, matchExpressions: [expression('zone', 'x')] },
  { matchExpressions: [expression('zone', 'x', 'y'), expression('app', 'a')] },
]
const selectorMaps = optional({ app: 'a' }, { app: 'a', tier: 'b' }, { tier: 'b' }, { app: 'b', tier: 'b' })
const words = optional(
  ...['--workers 4', '--workers 8', '--workers 8 --retries 4', '--workers 4 --retries 4', '-v -v', '-v -v -v', '4'].map(
    (line) => line.split(' '),
  ),
)
/** Every list of one or two of these elements, with repetitions. */
const listsOf = (...elements: unknown[]) =>
  optional(...elements.flatMap((first) => [[first], ...elements.map((second) => [first, second])]))
const metric = (name: string, averageUtilization: number) => ({
  type: 'Resource',
  resource: { name, target: { type: 'Utilization', averageUtilization } },
})
const slotsOf = (names: string[], prefix: string, valuesOf: (name: string) => unknown[]) =>
  Object.fromEntries(names.map((name) => [`${prefix}${name}`, valuesOf(name)]))
const texts = () => optional('1', '2')
const variables = (name: string) =>
  optional(
    { name, value: '1' },
    { name, value: '2' },
    { name },
    { name, valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
  )
const probes = optional({ httpGet: { port: 80 } }, { httpGet: { port: 81 } }, { exec: { command: ['true'] } })
const containerSlots = (name: string) => ({
  [`${name}.image`]: ['web:1', 'web:2', 'web:3'],
  [`${name}.args`]: words,
  [`${name}.probe`]: probes,
  [`${name}.handler`]: probes.slice(1),
  [`${name}.period`]: [3, 4, 5],
  ...slotsOf(['A', 'B', 'C'], `${name}.env.`, variables),
  ...slotsOf(['cpu', 'memory'], `${name}.limits.`, texts),
})

const entriesIn = (model: Model, prefix: string) =>
  [...model].filter(([slot]) => slot.startsWith(prefix)).map(([slot, value]) => [slot.slice(prefix.length), value])
const mapIn = (model: Model, prefix: string) => Object.fromEntries(entriesIn(model, prefix))
const listIn = (model: Model, prefix: string) => entriesIn(model, prefix).map(([, value]) => value)
const containerIn = (model: Model, name: string) => ({
  name,
  image: model.get(`${name}.image`),
  imagePullPolicy: 'Always',
  args: model.get(`${name}.args`),
  livenessProbe: model.get(`${name}.probe`),
  readinessProbe: { ...model.get(`${name}.handler`), periodSeconds: model.get(`${name}.period`) },
  env: listIn(model, `${name}.env.`),
  resources: { limits: mapIn(model, `${name}.limits.`) },
})

interface Kind {
  readonly apiVersion: string
  readonly kind: string
  readonly slots: Record<string, readonly unknown[]>
  /** The prefix of slots that are independent, although nothing shows that they are not alternatives. */
  readonly unionLike?: string
  content(model: Model): object
}

const kinds: readonly Kind[] = [
  {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    slots: {
      ...containerSlots('web'),
      ...containerSlots('proxy'),
      ...slotsOf(['one', 'two'], 'sidecar.', (name) => optional({ name, image: 'a:1' }, { name, image: 'a:2' })),
      ...slotsOf(['one', 'two'], 'volume.', (name) =>
        optional(
          { name, emptyDir: {} },
          { name, configMap: { name: 'a' } },
          { name, configMap: { name: 'b' } },
          { name, configMap: { name: 'a', optional: true } },
        ),
      ),
      replicas: [1, 2, 3],
      nodeSelector: selectorMaps,
      ...slotsOf(['a', 'b'], 'toleration.', (key) =>
        optional({ key, operator: 'Exists' }, { key, value: 'x' }, { key, value: 'y' }),
      ),
    },
    content: (model) => ({
      spec: {
        replicas: model.get('replicas'),
        selector: { matchLabels: { app: 'a' } },
        template: {
          metadata: { labels: { app: 'a' } },
          spec: {
            containers: [containerIn(model, 'web'), containerIn(model, 'proxy'), ...listIn(model, 'sidecar.')],
            volumes: listIn(model, 'volume.'),
            nodeSelector: model.get('nodeSelector'),
            tolerations: listIn(model, 'toleration.'),
          },
        },
      },
    }),
  },
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    slots: {
      podSelector: selectors,
      ingress: listsOf({ from: [{ podSelector: selectors[1] }] }, { ports: [{ port: 80 }] }),
      egress: listsOf(
        { to: [{ podSelector: selectors[2] }, { namespaceSelector: selectors[1] }] },
        { ports: [{ port: 53 }] },
      ),
    },
    content: (model) => ({
      spec: {
        policyTypes: ['Ingress', 'Egress'],
        ...Object.fromEntries(['podSelector', 'ingress', 'egress'].map((name) => [name, model.get(name)])),
      },
    }),
  },
  {
    apiVersion: 'v1',
    kind: 'Service',
    slots: {
      selector: selectorMaps,
      ...slotsOf(['TCP', 'UDP'], 'port.', (protocol) =>
        optional(
          ...[53, 54, 55].map((targetPort) => ({ name: protocol.toLowerCase(), port: 53, protocol, targetPort })),
        ),
      ),
    },
    content: (model) => ({
      spec: {
        clusterIP: 'None',
        ipFamilyPolicy: 'SingleStack',
        selector: model.get('selector'),
        ports: [{ name: 'web', port: 80, protocol: 'TCP' }, ...listIn(model, 'port.')],
      },
    }),
  },
  {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    slots: { max: [3, 4, 5], metrics: listsOf(metric('cpu', 50), metric('cpu', 90), metric('memory', 90)).slice(1) },
    content: (model) => ({
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
        maxReplicas: model.get('max'),
        metrics: model.get('metrics'),
      },
    }),
  },
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'Role',
    slots: {
      rules: listsOf(
        ...['pods', 'secrets'].map((resource) => ({ apiGroups: [''], resources: [resource], verbs: ['get'] })),
      ).slice(1),
    },
    content: (model) => ({ rules: model.get('rules') }),
  },
  {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    slots: slotsOf(['a', 'b.txt', 'selector'], 'data.', texts),
    content: (model) => ({ data: mapIn(model, 'data.') }),
  },
  {
    apiVersion: 'example.com/v1',
    kind: 'Sample',
    unionLike: 'setting.',
    slots: {
      // A union without a field that names its member.
      source: [{ git: { url: 'a' } }, { bucket: 'b' }, { data: { inline: 'c' } }, { mirrors: ['d'] }],
      targets: selectors,
      addresses: listsOf('10.0.0.1', '10.0.0.2'),
      ...slotsOf(['a', 'b/c~d'], 'setting.', texts),
      // Its definition does not make the name a key. Without `managedFields`, a repeated name shows that.
      steps: listsOf({ name: 'a', run: '1' }, { name: 'a', run: '2' }).filter((steps) => steps?.length === 2),
    },
    content: (model) => ({
      spec: {
        targets: model.get('targets'),
        addresses: model.get('addresses'),
        steps: model.get('steps'),
        source: { interval: '1m', ...model.get('source') },
        settings: { fixed: '1', ...mapIn(model, 'setting.') },
      },
    }),
  },
]

const droppedIfEmpty = ['labels', 'data', 'env', 'volumes', 'limits', 'tolerations']
const keyedLists = ['containers', 'env', 'volumes', 'ports', 'tolerations']
const nameOf = ({ key, name = key }) => name

/** Drops empty maps and lists as the API server does. It can also sort the lists whose elements have names. */
export const normalized = (object: object, isSorted = false) =>
  JSON.parse(JSON.stringify(object), (name, value) => {
    if (droppedIfEmpty.includes(name) && Object.keys(value).length === 0) return undefined
    const isKeyed = isSorted && keyedLists.includes(name) && nameOf(value[0]) !== undefined
    return isKeyed ? value.toSorted((a, b) => nameOf(a).localeCompare(nameOf(b))) : value
  })

/** A new element is appended, and an edited one keeps its place. */
function edited(model: Model, edit: Model): Model {
  const result = new Map(model)
  for (const [slot, value] of edit) {
    if (value === undefined) result.delete(slot)
    else result.set(slot, value)
  }
  return result
}

export function undoCase(random: Random, number: number) {
  const { apiVersion, kind, content, unionLike, ...own } =
    kinds[number % 2 === 0 ? 0 : 1 + ((number >> 1) % (kinds.length - 1))]
  const slots = { ...own.slots, ...slotsOf(['team', 'example.com/tier'], 'label.', texts) }
  const pick = <Item>(items: readonly Item[]) => items[Math.floor(random() * items.length)]
  const assign = (names: string[]): Model => new Map(names.map((slot) => [slot, pick(slots[slot])]))
  const some = (names: string[]) => Array.from({ length: 1 + Math.floor(random() * 3) }, () => pick(names))
  const objectOf = (model: Model) =>
    normalized({
      apiVersion,
      kind,
      metadata: { name: `case-${number}`, labels: mapIn(model, 'label.') },
      ...content(model),
    })

  const names = Object.keys(slots)
  const before = edited(new Map(), assign(names))
  const after = edited(before, assign(some(names)))
  const changed = names.filter((slot) => !isDeepStrictEqual(before.get(slot), after.get(slot)))
  const later = assign([...some(names), ...(random() < 0.4 ? changed.slice(0, 1) : [])])
  const live = edited(after, later)
  const isAs = (model: Model, slot: string) => isDeepStrictEqual(live.get(slot), model.get(slot))
  const undone = changed.filter((slot) => isAs(after, slot))
  const isInMap = (slot: string) => unionLike !== undefined && slot.startsWith(unionLike)
  const isInSpec = (slot: string) => unionLike !== undefined && ['targets', 'addresses'].includes(slot)
  /** The undo would put a removed field beside one that neither version had. */
  const isAmbiguous = [isInMap, isInSpec].some(
    (isMember) =>
      undone.some((slot) => isMember(slot) && !live.has(slot)) &&
      names.some((slot) => isMember(slot) && live.has(slot) && !before.has(slot) && !after.has(slot)),
  )
  const newest = edited(live, assign(some(names)))
  return {
    before: objectOf(before),
    after: objectOf(after),
    live: objectOf(live),
    isDisjoint: !isAmbiguous && changed.length > 0 && changed.every((slot) => !later.has(slot)),
    isConflict: isAmbiguous || changed.some((slot) => !isAs(after, slot) && !isAs(before, slot)),
    /** A later edit has put back what the edit removed, or the reverse. The order of a list is then not defined. */
    isOrderOpen: changed.some((slot) => before.has(slot) !== after.has(slot) && isAs(before, slot)),
    /** What the later edits alone would have made. */
    expected: objectOf(edited(before, new Map([...later].filter(([slot]) => !undone.includes(slot))))),
    /** The object after one more edit, and what a patch from before that edit must make of it, unless it fails. */
    raced: {
      live: objectOf(newest),
      isConflict: undone.some((slot) => !isDeepStrictEqual(newest.get(slot), after.get(slot))),
      expected: objectOf(edited(newest, new Map(undone.map((slot) => [slot, before.get(slot)])))),
    },
  }
}
