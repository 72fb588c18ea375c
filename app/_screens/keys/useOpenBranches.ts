'use client'

import { useState } from 'react'
import { useUrlList } from '@/app/_client/useUrlState'

/** A longer list of open branches is kept in component state instead of the URL. */
const MAX_BRANCHES_IN_URL = 12
const MAX_URL_PARAM_LENGTH = 1500
/** The URL value for "all branches closed". An empty list cannot be used, because it opens the default branches. */
const NONE = '-'

/** Tracks the open branches. `initiallyOpen` applies until the user opens or closes one. */
export function useOpenBranches(initiallyOpen: readonly string[]) {
  const [listed, setListed] = useUrlList('open')
  const [overflow, setOverflow] = useState<readonly string[] | null>(null)
  const open = overflow ?? (listed.length === 0 ? initiallyOpen : listed.filter((id) => id !== NONE))
  const set = (next: readonly string[]) => {
    const fits = next.length <= MAX_BRANCHES_IN_URL && next.join(',').length <= MAX_URL_PARAM_LENGTH
    setOverflow(fits ? null : next)
    setListed(fits ? (next.length === 0 ? [NONE] : next) : [], 'replace')
  }
  const change = (id: string, isOpen: boolean) =>
    set(isOpen ? [...open.filter((one) => one !== id), id] : open.filter((one) => one !== id))
  return { open, change } as const
}
