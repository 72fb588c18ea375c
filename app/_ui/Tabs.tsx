'use client'

import { useEffect, useRef } from 'react'

export interface Tab {
  readonly href: string
  readonly label: string
  readonly count?: number | undefined
  readonly isChosen: boolean
}

/** Navigation tabs. If they overflow, the selected tab is scrolled into view. */
export function Tabs({ label, tabs }: { label: string; tabs: readonly Tab[] }) {
  const bar = useRef<HTMLElement>(null)
  const chosen = tabs.find(({ isChosen }) => isChosen)?.href
  // Scroll again when the counts load, because they widen the tabs and can push the selected one out of view.
  const counts = tabs.map(({ count }) => count).join()
  useEffect(() => {
    const link = chosen === undefined ? null : bar.current?.querySelector<HTMLElement>('[aria-current]')
    if (!link || bar.current === null) return
    // Set `scrollLeft` directly, because `scrollIntoView` would also scroll the page.
    bar.current.scrollLeft = link.offsetLeft - (bar.current.clientWidth - link.offsetWidth) / 2
  }, [chosen, counts])
  return (
    <nav ref={bar} className="tabs" aria-label={label}>
      {tabs.map(({ href, label: tabLabel, count, isChosen }) => (
        <a key={tabLabel} href={href} aria-current={isChosen ? 'page' : undefined}>
          {tabLabel}
          {count !== undefined && <span className="num"> {count}</span>}
        </a>
      ))}
    </nav>
  )
}
