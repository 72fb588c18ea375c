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

/** Returns the link around an element, if it opens a screen in this tab. */
export function screenLinkAt(target: EventTarget | null): HTMLAnchorElement | null {
  const link = target instanceof Element ? target.closest('a') : null
  if (link === null || link.target !== '' || link.hasAttribute('download')) return null
  if (link.getAttribute('href')?.startsWith('#') || link.origin !== window.location.origin) return null
  return findScreen(link.pathname) === null ? null : link
}

/** Intercepts clicks on links to screens until the returned function is called. Other links work as usual. */
export function followLinks(): () => void {
  const follow = (event: MouseEvent) => {
    const link = screenLinkAt(event.target)
    if (link === null || event.defaultPrevented || event.button !== 0) return
    if (event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return
    event.preventDefault()
    goTo(link.href)
  }
  document.addEventListener('click', follow)
  return () => document.removeEventListener('click', follow)
}
