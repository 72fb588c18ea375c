'use client'

import { useQueryClient } from '@tanstack/react-query'
import { useEffect } from 'react'
import { connectivity } from '@/app/_client/live/connectivity'
import { screenLinkAt } from '@/app/_client/navigation'
import type { FirstQuery } from '@/app/_screens/firstQueries'
import { loadScreen } from '@/app/_screens/screenCode'
import { type FoundScreen, findScreen } from '@/app/_screens/screenPaths'
import { startQueries } from '@/app/_screens/startQueries'

/** A pointer that only crosses a list of links loads nothing. */
const HOVER_MS = 80

/** Loads the code and the first data of the present screen, and of a screen whose link is under the pointer or clicked. */
export function usePrefetch(found: FoundScreen | null): void {
  const client = useQueryClient()
  useEffect(() => {
    if (found === null) return
    loadScreen(found.path)
    startQueries(client, found, new URLSearchParams(window.location.search))
  }, [client, found])
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined
    let hovered = { pathname: '', queries: [] as FirstQuery[] }
    const load = (target: EventTarget | null) => {
      const link = screenLinkAt(target)
      if (link === null || link.pathname === window.location.pathname) return
      const linked = findScreen(link.pathname)
      const search = new URLSearchParams(link.search)
      // A paused page sends no requests.
      if (linked === null || search.has('paused') || connectivity.current().asOfMs !== null) return
      loadScreen(linked.path)
      // The previous link is no longer wanted, unless it was clicked.
      if (hovered.pathname !== window.location.pathname && hovered.pathname !== link.pathname)
        for (const { queryKey } of hovered.queries)
          void client.cancelQueries({ queryKey, exact: true, type: 'inactive' })
      hovered = { pathname: link.pathname, queries: startQueries(client, linked, search) }
    }
    const onPointerOver = ({ target }: PointerEvent) => {
      clearTimeout(timer)
      timer = setTimeout(() => load(target), HOVER_MS)
    }
    // The server works while the browser renders the empty screen.
    const onClick = ({ target }: MouseEvent) => load(target)
    document.addEventListener('pointerover', onPointerOver)
    document.addEventListener('click', onClick, { capture: true })
    return () => {
      clearTimeout(timer)
      document.removeEventListener('pointerover', onPointerOver)
      document.removeEventListener('click', onClick, { capture: true })
    }
  }, [client])
}
