'use client'

import { useState } from 'react'
import { useUrlList } from '@/app/_client/useUrlState'

/** A longer list of open branches is kept in component state instead of the URL. */
const MOST_IN_ADDRESS = 12
const LONGEST_ADDRESS = 1500
/** Means "all closed" in the URL, because an absent list selects the default branches. */
const NONE = '-'

/** Tracks the open branches. `initiallyOpen` applies until the user opens or closes one. */
export function useOpenBranches(atStart: readonly string[]) {
  const [listed, setListed] = useUrlList('open')
  const [many, setMany] = useState<readonly string[] | null>(null)
  const open = many ?? (listed.length === 0 ? atStart : listed.filter((id) => id !== NONE))
  const set = (next: readonly string[]) => {
    const fits = next.length <= MOST_IN_ADDRESS && next.join(',').length <= LONGEST_ADDRESS
    setMany(fits ? null : next)
    setListed(fits ? (next.length === 0 ? [NONE] : next) : [], 'replace')
  }
  const change = (id: string, isOpen: boolean) =>
    set(isOpen ? [...open.filter((one) => one !== id), id] : open.filter((one) => one !== id))
  return { open, change } as const
}
