import type { HiddenReads } from '../contract'
import { formatCount, plural } from './units'

export const sumOfHidden = (pages: readonly { readonly hidden: HiddenReads }[]): HiddenReads => ({
  helm: pages.reduce((sum, { hidden }) => sum + hidden.helm, 0),
  automation: pages.reduce((sum, { hidden }) => sum + hidden.automation, 0),
})

/** Says how many routine Secret reads a list leaves out. `isPart` is true if older requests were not examined. */
export function hiddenReadsText({ helm, automation }: HiddenReads, isPart: boolean): string | null {
  if (helm + automation === 0) return null
  const parts = [
    ...(helm > 0 ? [`${formatCount(helm)} by Helm of its releases`] : []),
    ...(automation > 0 ? [`${formatCount(automation)} by automation`] : []),
  ]
  const all = plural(helm + automation, 'routine read is', 'routine reads are')
  return `${isPart ? 'At least ' : ''}${all} hidden: ${parts.join(', and ')}.`
}
