'use client'

import { basePath } from '@/lib/core/basePath'
import { IconButton } from '../Button'

const YEAR_S = 31_536_000

/** Overrides the system theme. The cookie lets the server render the chosen theme without a flash. */
export function ThemeToggle() {
  const toggle = () => {
    const root = document.documentElement
    const dark = root.dataset.theme
      ? root.dataset.theme === 'dark'
      : window.matchMedia('(prefers-color-scheme: dark)').matches
    root.dataset.theme = dark ? 'light' : 'dark'
    // biome-ignore lint/suspicious/noDocumentCookie: the Cookie Store API is not in every browser yet
    document.cookie = `etcdscope-theme=${root.dataset.theme}; path=${basePath || '/'}; max-age=${YEAR_S}; samesite=strict`
  }
  return <IconButton icon="theme" label="Switch between dark and light" className="theme-toggle" onClick={toggle} />
}
