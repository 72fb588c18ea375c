/** Says how much a change matters within its operation, so that a row or a message can lead with it. */

import { messagePhrase } from '../../applications/messageSummary'
import { isGuarded } from '../../contract/history/presets'
import { releaseIn } from '../../explain/rules/release'
import type { ObjectChange } from '../../explain/version'
import { ranks } from '../../format/operationOrder'
import { shortSummary } from '../../format/shortSummary'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isHook as hasHookAnnotation } from '../../kubernetes/decode/hook'
import { isGone, labelsOf } from '../../kubernetes/dependencies/paths'
import type { Difference } from '../../kubernetes/describe/differences'
import { changeOfObject } from '../../kubernetes/describe/objectChange'
import { inReadingOrder, truncateSummary } from '../../kubernetes/describe/objectSummary'
import { rbacPhrases } from '../../kubernetes/describe/rbacSummary'

const maxLeadLength = 160

export function importanceOf(change: ObjectChange, isByHelm: boolean) {
  const [before, after] = [change.before?.object ?? null, change.after?.object ?? null]
  const isHook = isByHelm && hasHookAnnotation(after ?? before)
  const versions = isByHelm && !isHook ? versionsOf(before, after) : undefined
  const { kind, lead } = describe(change, versions !== undefined)
  return {
    rank: ranks.indexOf(isHook ? 'hook' : releaseIn(change.row) === null ? kind : 'record'),
    ...(isHook && { isHook }),
    ...(lead !== undefined && { lead: truncateSummary(shortSummary(lead), maxLeadLength) }),
    ...versions,
  }
}

const isImage = ({ path }: Difference) => path.at(-1) === 'image' || (path.at(-1) === 'tag' && path.at(-2) === 'image')

function describe(
  { row, ...change }: ObjectChange,
  isUpgrade: boolean,
): { kind: (typeof ranks)[number]; lead?: string } {
  const [before, after] = [change.before?.object ?? null, change.after?.object ?? null]
  const resource = row.resource ?? ''
  const isAccess = isGuarded(resource) && !/^(namespaces|serviceaccounts)$|secrets/.test(resource)
  const [grant] = rbacPhrases(before, after)
  if (after === null || (isGone(after) && !isGone(before)))
    return { kind: isAccess ? 'access' : 'deletion', lead: 'deleted' }
  if (row.op === 'create') return { kind: isAccess ? 'access' : 'creation', lead: grant ?? 'created' }
  if (row.significance === 'metadata') return { kind: 'labels' }
  // Fingerprints stand for the values of a redacted object, and they mean nothing to a reader.
  if (before === null || resource === 'secrets') return { kind: isAccess ? 'access' : 'edit' }
  const [first] = inReadingOrder(changeOfObject(before, after).desired)
  if (first === undefined) return { kind: 'labels' }
  const lead = grant ?? messagePhrase(first, before, after)
  if (isAccess) return { kind: 'access', lead }
  if (isImage(first)) return { kind: isUpgrade ? 'upgrade' : 'image', lead }
  return first.path.includes('metadata') ? { kind: 'labels' } : { kind: 'edit', lead }
}

const chartLabel = /^([\w.-]+?)-(v?\d+\.\d+\.\d+[\w.-]*)$/
const appVersion = /^v?\d+\.\d[\w.-]*$/

/** Helm keeps the version in its Secret, which is never stored. Most charts repeat it in a label. */
function versionsOf(
  before: JsonObject | null,
  after: JsonObject | null,
): { chart?: string | undefined; versions: string } | undefined {
  const labels = [before, after].map(labelsOf)
  const [old, fresh] = labels.map((one) => chartLabel.exec(String(one['helm.sh/chart'] ?? one.chart)))
  if (old && fresh) return old[2] === fresh[2] ? undefined : { chart: fresh[1], versions: `${old[2]} → ${fresh[2]}` }
  const apps = labels.map((one) => String(one['app.kubernetes.io/version']))
  return apps[0] !== apps[1] && apps.every((one) => appVersion.test(one))
    ? { versions: `app ${apps.join(' → ')}` }
    : undefined
}
