import type { CheckResult, DoctorReport, EtcdLoad } from '../contract/plain'
import { formatBytes, formatNumber, formatSpan, plural } from './units'

/** Arranges the results of the checks in the same way for the terminal, the dashboard and the report. */

export const findingLabels = { failed: 'Failed', warning: 'Warning' } as const

export type Finding = CheckResult & { readonly status: keyof typeof findingLabels }

export interface ArrangedChecks {
  /** For example "1 failed, 2 warnings, 4 not checked, 12 passed". */
  readonly counts: string
  readonly findings: readonly Finding[]
  /** Checks that lack the same data share an entry. */
  readonly unchecked: readonly { readonly titles: string; readonly reason: string }[]
  /** The titles of the checks that passed. Empty if there are none. */
  readonly passed: string
}

export function arrangeChecks({ items }: Pick<DoctorReport, 'items'>): ArrangedChecks {
  const having = (status: CheckResult['status']) => items.filter((one) => one.status === status)
  const titlesOf = (all: readonly CheckResult[]) => all.map(({ title }) => title).join(', ')
  const reasonOf = ({ details }: CheckResult) => details.join(' ')
  const unknown = having('unknown')
  return {
    counts: [
      `${having('failed').length} failed`,
      plural(having('warning').length, 'warning'),
      `${unknown.length} not checked`,
      `${having('passed').length} passed`,
    ].join(', '),
    findings: items.filter((one): one is Finding => one.status in findingLabels),
    unchecked: [...new Set(unknown.map(reasonOf))].map((reason) => ({
      titles: titlesOf(unknown.filter((one) => reasonOf(one) === reason)),
      reason,
    })),
    passed: titlesOf(having('passed')),
  }
}

/** Returns the lists of the load that are not empty, with formatted values. */
export function loadLists({ periodMs, time, listed, bytes, rejected }: EtcdLoad) {
  const list = (title: string, rows: EtcdLoad['time'], format: (value: number) => string) => ({
    title,
    rows: rows.map(({ name, value }) => ({ name, text: format(value) })),
  })
  const period = `in the last ${formatSpan(periodMs)}`
  return [
    list(`Time that one API server waited for etcd ${period}`, time, (value) => `${formatNumber(value * 1000)} ms/s`),
    list(`Objects listed from etcd ${period}`, listed, (value) => `${formatNumber(value)}/s`),
    list('Estimated size', bytes, formatBytes),
    list(`Requests rejected by flow control ${period}`, rejected, (value) => `${formatNumber(value)}/s`),
  ].filter(({ rows }) => rows.length > 0)
}
