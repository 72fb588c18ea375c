import { peerIdOf, peerLabelIn } from './currentMembers'
import { type Labels, labelsKey, type Measured } from './measured'
import type { RuleState } from './ruleState'
import { moreExtreme, type RuleCondition } from './stateMachine'
import type { StateView } from './states/state'

/**
 * If a namesake joins or leaves, a member's series gain or lose `member_id`, and `to`, `from` and `owner` switch between
 * its name and its ID. An open alert about the same IDs keeps its labels, because they are its identity (ADR 0220).
 */

type Described = Pick<Measured, 'labels' | 'details'>

const peerDetails = [
  ['to', 'toId'],
  ['from', 'fromId'],
  ['owner', 'ownerId'],
] as const

/** Gives each series the labels of the open alert about the same members. */
export function withKeptLabels(
  { comparison }: RuleCondition,
  measured: readonly Measured[],
  previous: RuleState | null,
  view: StateView,
): readonly Measured[] {
  if (!measured.some(isAboutMember)) return measured
  const open = (previous?.alerts ?? []).filter(isAboutMember).sort((a, b) => b.activeMs - a.activeMs)
  const byIds = new Map(open.map((alert) => [idsKey(alert), alert.labels]))
  const byLabels = new Map(open.map((alert) => [labelsKey(alert.labels), alert]))
  const found = new Map<string, Measured>()
  for (const series of measured) {
    const one = withPeerIds(series, byLabels.get(labelsKey(series.labels)), view)
    const labels = (byIds.size > 0 && byIds.get(idsKey(one))) || one.labels
    // A link has two series until the older one has left the rule's window. A fault in either counts.
    const other = found.get(labelsKey(labels))?.value ?? Number.NaN
    if (Number.isNaN(other) || moreExtreme(comparison, other, one.value) === one.value) {
      found.set(labelsKey(labels), { ...one, labels })
    }
  }
  return [...found.values()]
}

/** Returns an alert's labels with its peers as new samples name them. */
export function presentLabels({ labels, details }: Described, view: StateView): Labels {
  const present = { ...labels }
  for (const [label, detail] of peerDetails) {
    const id = details?.[detail]
    const peer = id && peerLabelIn(view, id)
    if (peer) present[label] = peer
  }
  return present
}

const isAboutMember = ({ labels }: Described) =>
  labels.member !== undefined || peerDetails.some(([label]) => labels[label] !== undefined)

/** A name that has begun to repeat no longer gives an ID, but the series' alert remembers it. */
function withPeerIds(series: Measured, alert: Described | undefined, view: StateView): Measured {
  const ids = peerDetails.flatMap(([label, detail]) => {
    const id = peerIdOf(view, series.labels[label]) ?? alert?.details?.[detail]
    return id === undefined ? [] : [[detail, id] as const]
  })
  return ids.length === 0 ? series : { ...series, details: { ...series.details, ...Object.fromEntries(ids) } }
}

function idsKey({ labels, details = {} }: Described): string {
  const ids = { ...labels }
  if (labels.member !== undefined && details.member_id !== undefined) ids.member_id ??= details.member_id
  for (const [label, detail] of peerDetails) if (details[detail] !== undefined) ids[label] = details[detail]
  return labelsKey(ids)
}
