import { findScreen } from '@/app/_screens/screenPaths'
import { withBasePath } from '@/lib/core/basePath'

/**
 * Navigates without requesting a page, because all screens are rendered in the browser. It therefore works while the
 * server is down. Other URLs are loaded normally.
 */
export function goTo(href: string, { replace = false } = {}): void {
  const url = new URL(href.startsWith('/') ? withBasePath(href) : href, window.location.href)
  if (url.origin !== window.location.origin || findScreen(url.pathname) === null) {
    window.location.assign(url)
    return
  }
  // Next.js observes the native history API, so usePathname and useSearchParams update.
  if (replace) window.history.replaceState(null, '', url)
  else window.history.pushState(null, '', url)
  if (url.hash === '') window.scrollTo(0, 0)
}

/** Intercepts clicks on links to screens until the returned function is called. Other links work as usual. */
export function followLinks(): () => void {
  const follow = (event: MouseEvent) => {
    const link = event.target instanceof Element ? event.target.closest('a') : null
    if (link === null || event.defaultPrevented || event.button !== 0) return
    if (event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return
    if (link.target !== '' || link.hasAttribute('download') || link.getAttribute('href')?.startsWith('#')) return
    if (link.origin !== window.location.origin || findScreen(link.pathname) === null) return
    event.preventDefault()
    goTo(link.href)
  }
  document.addEventListener('click', follow)
  return () => document.removeEventListener('click', follow)
}
