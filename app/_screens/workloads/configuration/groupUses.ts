import type { PodConfigItem } from '@/lib/contract'

/** One ConfigMap or Secret with everything that still runs on an earlier content of it. Pure. */
export interface OldConfig {
  readonly key: string
  readonly kind: PodConfigItem['kind']
  readonly namespace: string
  readonly name: string
  /** Null: it has been deleted since. */
  readonly currentRevision: string | null
  /** The oldest that one of them was started with; null where it did not exist then. */
  readonly oldestRevision: string | null
  /** Each Pod once, by name. */
  readonly pods: readonly string[]
  /** Files that the kubelet has refreshed: the program may have read them again. */
  readonly refreshed: boolean
}

/** The most Pods first. */
export function groupUses(items: readonly PodConfigItem[]): readonly OldConfig[] {
  const byKey = new Map<string, PodConfigItem[]>()
  for (const item of items) byKey.set(item.key, [...(byKey.get(item.key) ?? []), item])
  return [...byKey]
    .flatMap(([key, uses]): OldConfig[] => {
      const [first] = uses
      if (first === undefined) return []
      const revisions = uses.map(({ revisionAtStart }) => revisionAtStart)
      const known = revisions.filter((one) => one !== null).sort((a, b) => a.length - b.length || (a < b ? -1 : 1))
      return [
        {
          key,
          kind: first.kind,
          namespace: first.namespace,
          name: first.name,
          currentRevision: first.currentRevision,
          oldestRevision: revisions.includes(null) ? null : (known[0] ?? null),
          pods: [...new Set(uses.map(({ pod }) => pod))].sort(),
          refreshed: uses.every(({ way }) => way === 'volume'),
        },
      ]
    })
    .sort((a, b) => b.pods.length - a.pods.length || a.key.localeCompare(b.key))
}

export function oldConfigWords(configs: readonly OldConfig[]): { readonly sentence: string; readonly reasons: string } {
  const pods = new Set(configs.flatMap(({ namespace, pods: own }) => own.map((pod) => `${namespace}/${pod}`))).size
  const count = (kind: PodConfigItem['kind']) => configs.filter((one) => one.kind === kind).length
  const said = [
    [count('ConfigMap'), 'ConfigMap'],
    [count('Secret'), 'Secret'],
  ].flatMap(([number, kind]) => (number === 0 ? [] : [`${number} ${kind}${number === 1 ? '' : 's'}`]))
  if (pods === 0) {
    return {
      sentence: 'No Pod runs on old configuration',
      reasons: 'Every running container started with the current configuration.',
    }
  }
  return {
    sentence: `${pods} ${pods === 1 ? 'Pod runs' : 'Pods run'} on old configuration`,
    reasons: `${said.join(' and ')} changed since the containers started. A restart brings them up to date.`,
  }
}
