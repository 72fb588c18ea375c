'use client'

import { useSearchParams } from 'next/navigation'
import type { ActivityBy } from '@/app/_client/queries'
import { useUrlParam, writeParams } from '@/app/_client/useUrlState'

export const byOptions = [
  { value: 'resource', label: 'Resource' },
  { value: 'namespace', label: 'Namespace' },
  { value: 'manager', label: 'Manager' },
  { value: 'op', label: 'Operation' },
  { value: 'prefix', label: 'Prefix' },
  { value: 'key', label: 'Key' },
] as const satisfies readonly { value: ActivityBy; label: string }[]

export const metricOptions = [
  { value: 'changes', label: 'Changes' },
  { value: 'bytes', label: 'Bytes' },
] as const

export const topOptions = ['5', '8', '12', '25'].map((n) => ({ value: n, label: `Top ${n}` }))

/** Reads the options of the activity chart from a URL. Invalid values fall back to the defaults. */
export function activityChoiceOf(search: Pick<URLSearchParams, 'get'>) {
  return {
    by: byOptions.find(({ value }) => value === search.get('by'))?.value ?? 'resource',
    /** With `by=prefix`, the keys below it are split by their next segment. */
    prefix: (search.get('by') === 'prefix' && search.get('prefix')) || undefined,
    metric: metricOptions.find(({ value }) => value === search.get('metric'))?.value ?? 'changes',
    top: topOptions.find(({ value }) => value === search.get('top'))?.value ?? '8',
  }
}
export type ActivityChoice = ReturnType<typeof activityChoiceOf>

/** Keeps the options of the activity chart in the URL. */
export function useActivityChoice() {
  const [, setMetric] = useUrlParam('metric')
  const [, setTop] = useUrlParam('top')
  return {
    ...activityChoiceOf(useSearchParams()),
    setBy: (value: string) => writeParams({ by: value === 'resource' ? null : value, prefix: null }, 'push'),
    split: (prefix: string) => writeParams({ by: 'prefix', prefix: prefix || null }, 'push'),
    setMetric: (value: string) => setMetric(value === 'changes' ? null : value),
    setTop: (value: string) => setTop(value === '8' ? null : value),
  }
}
