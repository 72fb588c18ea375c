import { presentLabels } from './keptLabels'
import type { Details, Labels, Measured } from './measured'
import type { MetricView } from './view'

/** The labels of an alert keep a member's name as etcd lists it. Its texts add the address if that name repeats. */

export function withShownNames(measured: Measured, view: MetricView): Measured {
  const { labels, details } = measured
  // An alert that began before the membership changed has its former labels.
  const ownId = labels.member === undefined ? undefined : details?.member_id
  const to = details?.toId === undefined ? labels.to : presentLabels(measured, view).to
  const shownMember = view.target.displayNameOf(labels.member_id ?? ownId)
  const shownTo = view.target.displayNameOf(to) ?? (to === labels.to ? undefined : to)
  if (shownMember === undefined && shownTo === undefined) return measured
  return {
    ...measured,
    details: { ...measured.details, ...(shownMember && { shownMember }), ...(shownTo && { shownTo }) },
  }
}

/** Returns the labels for an alert's texts. */
export function shownLabels({
  labels,
  details: { shownMember, shownTo } = {},
}: {
  labels: Labels
  details?: Details
}): Labels {
  return { ...labels, ...(shownMember && { member: shownMember }), ...(shownTo && { to: shownTo }) }
}

/** Returns the labels of a stored alert with its member named as incidents name it. */
export const labelsAsShown = ({ labels, annotations }: { labels: Labels; annotations?: Labels }): Labels =>
  annotations?.member_display_name ? { ...labels, member: annotations.member_display_name } : labels
