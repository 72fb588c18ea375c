import type { InputOf, ResponseOf } from '../../contract'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { prefixRange, textOfBytes } from '../../core/text/keyBytes'
import { findProbableCredentials } from '../../kubernetes/redact/findProbableCredentials'
import type { ChangeRow } from '../../store'
import { clusterOf, type Scope } from '../common/scope'
import { listKeysIn } from '../restore/exportTarget'

/**
 * The scan skips Secrets, control plane bookkeeping and schemas.
 * It also skips copies of Pod templates, because a rule for the original template covers them.
 */
const skipped =
  /^\/?[^/]+\/(secrets|events|leases|masterleases|minions|replicasets|controllerrevisions|endpointslices|services\/endpoints|apiextensions\.k8s\.io)\//
const limits = { values: 20_000, bytes: 256 * 1024 * 1024, findings: 200, examples: 3 }

type Finding = ResponseOf<'probableCredentials'>['items'][number]

/** Scans the current values for probable credentials that are not redacted. The response contains no values. */
export async function probableCredentials(
  scope: Scope,
  input: InputOf<'probableCredentials'>,
): Promise<ResponseOf<'probableCredentials'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { epoch = 1, storedRevision: revision = 0n } = cluster.epochs.at(-1) ?? {}
  const findings = new Map<string, Finding>()
  let [checked, bytes, truncated] = [0, 0, false]
  for await (const { key, valueBytes } of listKeysIn(scope, { cluster, point: { epoch, revision } }, prefixRange(''))) {
    const text = textOfBytes(key)
    if (text === null || (isKubernetesKey.test(text) && skipped.test(text))) continue
    truncated = checked >= limits.values || bytes >= limits.bytes || findings.size >= limits.findings
    if (truncated) break
    if (checked++ % 50 === 0) await new Promise(setImmediate)
    scope.signal?.throwIfAborted()
    bytes += valueBytes
    const row = await scope.reader.valueAt(cluster, epoch, key, revision)
    if (!row?.value) continue
    for (const path of findProbableCredentials(text, row.value)) {
      const target = targetOf(row, text, path)
      const id = JSON.stringify(target)
      const finding = findings.get(id) ?? { ...target, keys: 0, examples: [] }
      if (finding.keys++ < limits.examples) finding.examples.push(text)
      findings.set(id, finding)
    }
  }
  return { items: [...findings.values()].sort((a, b) => b.keys - a.keys), checked, truncated }
}

const isKubernetesKey = /^\/(registry|kubernetes\.io)\//

/** Pods and Jobs are not listed, because their successors have other names. */
const lastingWorkloads = new Set(['cronjobs', 'daemonsets', 'deployments', 'statefulsets'])
const commandLinePath = /\.(command|args)(\[\*\])?$/

/**
 * Suggests a rule's target. A field rule covers a resource or key directory. A rule for a whole value or a workload's
 * command line has its key as the prefix, because nothing suggests that the others have a credential there.
 */
function targetOf({ name, resource }: ChangeRow, key: string, path: string | null) {
  if (path === null || (lastingWorkloads.has(resource ?? '') && commandLinePath.test(path)))
    return { resource: null, keyPrefix: key, path }
  if (resource !== null && isKubernetesObject({ resource, name })) return { resource, keyPrefix: null, path }
  const end = key.lastIndexOf('/')
  return { resource: null, keyPrefix: end > 0 ? key.slice(0, end + 1) : key, path }
}
