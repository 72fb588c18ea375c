import type { StripRow } from '@/app/_charts/MomentStrip'
import { formatClock, plural } from '@/app/_client/format'
import type { LeaseHoldersAnswer } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'

/** Who leads among the controllers, as one line a Lease. Pure. */
export function holderRows(
  cluster: string,
  { items, changes }: LeaseHoldersAnswer,
  shared: string,
): readonly StripRow[] {
  const rows = items.map((item) => {
    const own = changes.filter(({ namespace, name }) => namespace === item.namespace && name === item.name)
    return {
      id: `${item.namespace}/${item.name}`,
      name: item.name,
      href: objectHref(cluster, item, {}, shared),
      marks: own.map(({ at, from, to }) => ({
        ms: Date.parse(at),
        title: `${formatClock(Date.parse(at))}, ${shortHolder(from)} to ${shortHolder(to)}`,
      })),
      words: shortHolder(item.holder),
    }
  })
  return rows.toSorted((a, b) => b.marks.length - a.marks.length || a.name.localeCompare(b.name, 'en'))
}

/** Controllers name themselves after their machine and a number that nobody remembers: `node-1_3f2c…`. */
export function shortHolder(holder: string | null): string {
  return holder === null ? 'nobody' : holder.replace(/_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, '')
}

/** A Lease that is given up and taken by another at once changed hands once. */
export function failoverSentence({ items, changes }: LeaseHoldersAnswer, rangeWords: string): string {
  const taken = changes.filter(({ to }) => to !== null).length
  if (items.length === 0) return 'No leader election Leases were found'
  return taken === 0
    ? `No controller changed its leader in the last ${rangeWords}`
    : `Controllers changed their leader ${plural(taken, 'time')} in the last ${rangeWords}`
}
