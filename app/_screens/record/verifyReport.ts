import { dateTimeField, readDateTimeField } from '@/app/_client/format'
import type { VerifyResponse } from '@/lib/contract'
import { repairedText } from '@/lib/contract/plain'
import { verifyOutcome } from './prepareRecord'

/** Formats a verification result as a text report for long-term storage. The output is deterministic. */
export function verifyReportText(result: VerifyResponse, cluster: string, expectedHead: string): string {
  const { range, chain, checkedAt } = result
  const lines = [
    `Record of the etcd cluster ${cluster}`,
    `Checked ${checkedAt}`,
    '',
    verifyOutcome(result, expectedHead !== '').sentence,
  ]
  if (range !== undefined) {
    lines.push('', `From ${range.from}`, `To   ${range.to}`, describeRangeCoverage(range))
    for (const { from, to, reason } of range.missing) lines.push(`  not recorded: ${from} to ${to}: ${reason}`)
    for (const { class: name, at } of range.thinned)
      lines.push(`  pruned by retention: ${name}, incomplete up to ${at}`)
    for (const { epoch, fromRevision, toRevision } of range.epochs)
      lines.push(`  epoch ${epoch}: revisions ${fromRevision} to ${toRevision}`)
  }
  lines.push(
    '',
    `Changes checked: ${result.checkedChanges}`,
    `Values checked:  ${result.checkedValues}`,
    ...(result.checkedAuthors ? [`Authors checked: ${result.checkedAuthors}`] : []),
    ...(result.notChecked ? [`Not checked:     ${result.notChecked}`] : []),
    ...(result.repairs ?? []).map((repair) => `Repaired:        revisions ${repairedText(repair)}`),
    `Links:           ${chain.links}`,
    `Head:            ${chain.head}`,
    ...(expectedHead === ''
      ? []
      : [`Earlier head:    ${expectedHead}, ${chain.holdsHead ? 'still in the chain' : 'NOT in the chain'}`]),
    '',
    'To prove later that nothing up to here was changed or removed, keep this file elsewhere and run:',
    `  etcdscope verify --head=${chain.head}`,
    '',
  )
  return lines.join('\n')
}

type Range = NonNullable<VerifyResponse['range']>

export function isRangeComplete({ missing, thinned }: Range): boolean {
  return missing.length === 0 && thinned.length === 0
}

export function describeRangeCoverage(range: Range): string {
  if (isRangeComplete(range)) return 'Nothing is missing: every change of this time is recorded.'
  if (range.missing.length === 0) return 'Every change was recorded; retention has removed some since.'
  const count = range.missing.length
  return `${count === 1 ? 'One interval' : `${count} intervals`} of this time ${count === 1 ? 'is' : 'are'} not recorded.`
}

export const verifySpans = [
  { value: 'all', label: 'since recording started' },
  { value: 'monday', label: 'since Monday' },
  { value: 'month', label: 'since the first of the month' },
  { value: 'from', label: 'since …' },
] as const
export type VerifySpan = (typeof verifySpans)[number]['value']

/** Returns the start of the current week or month, or null for the other options. */
export function startOfSpan(span: VerifySpan, nowMs: number): Date | null {
  if (span !== 'monday' && span !== 'month') return null
  const day = new Date(`${dateTimeField(nowMs)}Z`)
  day.setUTCDate(span === 'month' ? 1 : day.getUTCDate() - ((day.getUTCDay() + 6) % 7))
  return new Date(readDateTimeField(`${day.toISOString().slice(0, 10)}T00:00:00`))
}
