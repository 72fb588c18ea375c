'use client'

import { useQueries, useQuery, useQueryClient } from '@tanstack/react-query'
import { useMemo, useRef, useState } from 'react'
import { branchesOf } from '@/app/_client/keyName'
import type { Sort } from '@/app/_ui/table'
import { branchesToFetch } from './branchesToFetch'
import { branchOfId, type Level, levelQuery } from './keysQueries'
import { createLevelCache, flattenTree, initiallyOpenBranches, type LoadedLevel, levelTotals } from './prepareTree'
import { useOpenBranches } from './useOpenBranches'

export interface TreeOptions {
  readonly cluster: string
  readonly at: string
  readonly prefix: string
  readonly sort: Sort
  /** The selected key, if it is valid UTF-8. Its ancestors start expanded. */
  readonly selectedKey: string | null
}

/** Loads all open branches at the selected point in time and flattens them into rows. */
export function useTree({ cluster, at, prefix, sort, selectedKey }: TreeOptions) {
  const client = useQueryClient()
  const [pages, setPages] = useState<ReadonlyMap<string, number>>(new Map())
  const [nodesOf] = useState(createLevelCache)
  const [firstSelected] = useState(selectedKey)
  // The previous responses serve as placeholders while another point in time loads.
  const previousLevels = useRef(new Map<string, Level>())
  const remember = (id: string, level: Level | undefined) => {
    if (level !== undefined) previousLevels.current.set(`${cluster}\n${id}`, level)
    return level ?? null
  }
  const queryFor = (id: string, isRoot: boolean) => {
    const before = previousLevels.current.get(`${cluster}\n${id}`)
    return {
      ...levelQuery(client, {
        cluster,
        at,
        branch: branchOfId(id),
        pages: pages.get(id) ?? 1,
        isRoot,
        count: before === undefined ? 0 : levelTotals(before).keys,
      }),
      placeholderData: () => before,
    }
  }
  const root = useQuery(queryFor(prefix, true))
  const rootLevel = remember(prefix, root.data)
  const initiallyOpen = useMemo(
    () => [...branchesOf(firstSelected ?? ''), ...(rootLevel === null ? [] : initiallyOpenBranches(rootLevel))],
    [firstSelected, rootLevel],
  )
  const { open, change } = useOpenBranches(initiallyOpen)
  const branches = rootLevel === null ? [] : branchesToFetch(open, rootLevel.base.prefix)
  const queries = useQueries({ queries: branches.map((id) => queryFor(id, false)) })
  const levels = new Map<string, LoadedLevel>([[prefix, { level: rootLevel, error: root.error }]])
  branches.forEach((id, index) => {
    const query = queries[index]
    if (query !== undefined) levels.set(id, { level: remember(id, query.data), error: query.error })
  })
  const rows = flattenTree({ root: prefix, levels, open: new Set(open), sort, nodesOf })
  return {
    rows,
    root,
    /** True while placeholder rows from the previous point in time are shown. */
    stale: root.isPlaceholderData || queries.some((query) => query.isPlaceholderData),
    setOpen: change,
    showMore: (id: string) => setPages((old) => new Map(old).set(id, (old.get(id) ?? 1) + 1)),
    retry: (id: string) => void queries[branches.indexOf(id)]?.refetch(),
  }
}
