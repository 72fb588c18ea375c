'use client'

import { useSearchParams } from 'next/navigation'
import { useCallback, useMemo } from 'react'
import { decodeUrlPart, listParam, parseUrlState, type UrlState, urlStateParams, withParams } from './urlState'

type HistoryMode = 'push' | 'replace'
type ValueAndSetter<T> = readonly [T, (value: T, entry?: HistoryMode) => void]

/**
 * Updates URL parameters without a server request. `push` adds a history entry, as for zooming or opening a panel.
 * `replace` does not, as for typing.
 */
export function writeParams(changes: Readonly<Record<string, string | null>>, entry: HistoryMode): void {
  const current = new URLSearchParams(window.location.search)
  const next = withParams(current, changes).toString()
  if (next === current.toString()) return
  const url = `${window.location.pathname}${next === '' ? '' : `?${next}`}${window.location.hash}`
  // Next.js observes the native history API, so useSearchParams updates.
  if (entry === 'push') window.history.pushState(null, '', url)
  else window.history.replaceState(null, '', url)
}

/** Returns the range, zoom, axis and pause time from the URL, and a function that updates them. */
export function useUrlState(): readonly [UrlState, (change: Partial<UrlState>, entry?: HistoryMode) => void] {
  const params = useSearchParams()
  const text = params.toString()
  const state = useMemo(() => parseUrlState(new URLSearchParams(text)), [text])
  const update = useCallback((change: Partial<UrlState>, entry: HistoryMode = 'push') => {
    const now = parseUrlState(new URLSearchParams(window.location.search))
    writeParams(urlStateParams({ ...now, ...change }), entry)
  }, [])
  return [state, update]
}

/** These lists are also passed on as text, to other screens and to the API. */
const sharedLists = ['namespace', 'label', 'hide']

const paramOf = (params: URLSearchParams, name: string) =>
  sharedLists.includes(name) && params.has(name) ? listParam(params, name) : params.get(name)

/** One URL parameter of a screen, such as a filter or a selection. Its value is null if it is absent. */
export function useUrlParam(name: string): ValueAndSetter<string | null> {
  const value = paramOf(useSearchParams(), name)
  const set = useCallback(
    (next: string | null, entry: HistoryMode = 'push') => writeParams({ [name]: next }, entry),
    [name],
  )
  return [value, set]
}

/** A comma-separated list in one URL parameter. Commas inside items are escaped. */
export function useUrlList(name: string): ValueAndSetter<readonly string[]> {
  const text = listParam(useSearchParams(), name)
  const [, setText] = useUrlParam(name)
  const items = useMemo(() => (text ? text.split(',').map(decodeUrlPart) : []), [text])
  const set = useCallback(
    (next: readonly string[], entry: HistoryMode = 'push') =>
      setText(next.length === 0 ? null : next.map(escapeItem).join(','), entry),
    [setText],
  )
  return [items, set]
}

const escapeItem = (item: string) => item.replaceAll('%', '%25').replaceAll(',', '%2C')

/** The query string that is kept when navigating between screens. Clusters do not share namespaces. */
export function useSharedSearch({ isSameCluster = true } = {}): string {
  const params = useSearchParams()
  return useMemo(() => {
    const shared = new URLSearchParams()
    for (const name of ['range', 'zoom', 'axis', 'paused', 'hide', ...(isSameCluster ? ['namespace'] : [])]) {
      const value = paramOf(params, name)
      if (value !== null) shared.set(name, value)
    }
    const text = shared.toString()
    return text === '' ? '' : `?${text}`
  }, [params, isSameCluster])
}
