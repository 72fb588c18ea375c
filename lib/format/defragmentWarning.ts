import type { Member } from '../contract/plain'
import { losesDefragmentation } from '../core/cluster/etcdReleases'
import { compareVersions } from '../core/cluster/serverVersion'
import { listText } from '../core/text/listText'
import { pauseCaution } from './pauseCaution'

/** Returns the sentence that accompanies advice to defragment members of these versions. Null if none is known to need it. */
export function defragmentWarning(versions: readonly (string | null | undefined)[]): string | null {
  const affected = [...new Set(versions.flatMap((version) => version ?? []))].filter(losesDefragmentation)
  if (affected.length === 0) return null
  return `On etcd ${listText(affected.sort(compareVersions))}, a power failure soon after a defragmentation can lose writes, so run \`sync\` on the host after each one.`
}

/** Returns all that must precede advice to defragment the `targets` among a cluster's members, or null. */
export function defragmentCaution(
  members: readonly Member[],
  targets: readonly Pick<Member, 'version'>[],
): string | null {
  const cautions = [pauseCaution(members)?.text, defragmentWarning(targets.map(({ version }) => version))]
  return cautions.filter(Boolean).join(' ') || null
}
