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
  // Counts load later and can push the selected tab out of view.
  const counts = tabs.map(({ count }) => count).join()
  useEffect(() => {
    const link = chosen === undefined ? null : bar.current?.querySelector<HTMLElement>('[aria-current]')
    if (!link || bar.current === null) return
    // scrollIntoView would scroll the page too.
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
