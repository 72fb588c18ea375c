import type { Cluster, FreshnessInput } from '../contract'
import { outdatedWarnings } from '../format/outdated'
import { parseKey } from '../kubernetes/decode/parseKey'
import { chosenCluster } from './chosenCluster'
import { type KeyArgument, resolveKey } from './objectKey'
import type { Source } from './source/source'
import { visibleText } from './terminal/visibleText'

/** Warns of outdated data on standard error, so that the output can still be piped. */

interface Notes {
  note(line: string): void
}
type Point = string | number | undefined

/** A key that is not recognized can still be an object under a configured prefix. */
export function inputOfKey(name: KeyArgument): FreshnessInput {
  const parsed = 'key' in name ? parseKey(Buffer.from(name.key), []) : null
  return parsed === null ? 'objects' : { resources: [parsed.resource], namespace: parsed.namespace }
}

/** A prefix can name a resource that `objects` leaves out. */
export const inputsOfPrefix = (prefix = ''): FreshnessInput[] => ['objects', inputOfKey({ key: `${prefix}name` })]

/** The end of the recording does not matter for a past point, because the server rejects one that is not recorded. */
export function warningsAt(cluster: Cluster, inputs: readonly FreshnessInput[], at?: Point): string[] {
  const isPast = at !== undefined && at !== 'now'
  const freshness = isPast ? { ...cluster.freshness, keys: undefined } : cluster.freshness
  return outdatedWarnings({ ...cluster, freshness }, ...inputs)
}

export function warn(terminal: Notes, warnings: readonly string[]): void {
  for (const warning of warnings) terminal.note(visibleText(`Warning: ${warning}`))
}

/** Like {@link chosenCluster}, and warns if something that the command reads is outdated. */
export async function clusterWithWarning(
  source: Source,
  named: string | undefined,
  terminal: Notes,
  inputs: readonly FreshnessInput[],
  at?: Point,
): Promise<Cluster> {
  const cluster = await chosenCluster(source, named)
  warn(terminal, warningsAt(cluster, inputs, at))
  return cluster
}

/** Like {@link resolveKey}, and warns if the key is outdated. */
export async function keyWithWarning(
  source: Source,
  given: { cluster: string | undefined; key: string; namespace: string | undefined; at?: Point },
  terminal: Notes,
): Promise<{ name: string; keyName: KeyArgument }> {
  const cluster = await chosenCluster(source, given.cluster)
  const keyName = await resolveKey(source, cluster.name, given.key, given.namespace)
  warn(terminal, warningsAt(cluster, [inputOfKey(keyName)], given.at))
  return { name: cluster.name, keyName }
}

/** For a result about several clusters, or all of them without `names`. Each warning starts with its cluster. */
export async function warningsOfClusters(
  source: Source,
  names: readonly string[] | undefined,
  inputs: readonly FreshnessInput[],
  at?: Point,
): Promise<string[]> {
  const { items } = await source.request('clusters', {})
  return items
    .filter(({ name, state }) => names?.includes(name) ?? state !== 'archived')
    .flatMap((one) => warningsAt(one, inputs, at).map((warning) => `${one.name}: ${warning}`))
}
