'use client'

import { useSearchParams } from 'next/navigation'
import { useMemo } from 'react'
import { writeParams } from '@/app/_client/useUrlState'
import {
  allFilterParams,
  joinList,
  type PresetView,
  parseFilters,
  viewParams,
  type WorkloadFilters,
  type WorkloadListFilter,
} from './workloadFilters'

export interface WorkloadFilterActions {
  readonly filters: WorkloadFilters
  readonly setList: (name: WorkloadListFilter, items: readonly string[]) => void
  readonly setQuery: (text: string) => void
  readonly setView: (view: PresetView) => void
  readonly clear: () => void
}

/** Reads and updates the filters in the URL. Typing in the search field adds no browser history entries. */
export function useWorkloadFilters(): WorkloadFilterActions {
  const text = useSearchParams().toString()
  const filters = useMemo(() => parseFilters(new URLSearchParams(text)), [text])
  const write = (changes: Readonly<Record<string, string | null>>, entry: 'push' | 'replace' = 'push') =>
    writeParams({ ...changes, 'page-workloads': null }, entry)
  return {
    filters,
    setList: (name, items) => write({ [name]: joinList(items) }),
    setQuery: (value) => write({ q: value === '' ? null : value }, 'replace'),
    setView: (view) => write(viewParams[view]),
    clear: () => write(allFilterParams),
  }
}
