import type { Details, Labels, Measured } from './measured'
import type { TargetLabels } from './scrapeTarget'

/** The labels of an alert keep a member's name as etcd lists it. Its texts add the address if that name repeats. */

export function withShownNames(measured: Measured, target: TargetLabels): Measured {
  const { member_id, to } = measured.labels
  const [shownMember, shownTo] = [target.displayNameOf(member_id), target.displayNameOf(to)]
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
