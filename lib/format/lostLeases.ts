import type { Incident } from '../contract'
import { groupBy } from '../core/groupBy'
import { listText } from '../core/text/listText'
import { plural } from './units'

/** Returns the control plane component that holds a Lease, given as `namespace/name`. */
export const componentOf = (lease: string) =>
  /^kube-system\/(kube-scheduler|(?:kube|cloud)-controller-manager)$/.exec(lease)?.[1]

/** Names the components that lost their Leases, and counts the other Leases. It is empty if none was lost. */
export function lostLeasesText(lost: Incident['impact']['lostLeases'] = []): string {
  const components = lost.filter(({ name }) => componentOf(name) !== undefined)
  const alike = groupBy(
    components,
    ({ count, restarts }) => `${count > 1 ? ` ${count} times` : ''}${restarts === count ? ' and restarted' : ''}`,
  )
  const others = lost.length - components.length
  return [
    ...[...alike].map(([how, same]) => {
      const names = listText(same.map(({ name }) => componentOf(name) ?? name))
      return `${names} lost ${same.length > 1 ? 'their Leases' : 'its Lease'}${how}.`
    }),
    ...(others > 0
      ? [
          `${plural(others, components.length > 0 ? 'other Lease was' : 'Lease was', components.length > 0 ? 'other Leases were' : 'Leases were')} lost.`,
        ]
      : []),
  ].join(' ')
}
