import { browserKeyParameter } from '@/lib/contract/plain'

/**
 * The page's half of a session from the owner's link. Unlike the cookie, localStorage is separate for each port. The key
 * travels in the query, because downloads and event streams cannot set a header. It is useless without the cookie.
 */
const storageKey = 'etcdscope-browser-key'

function storedBrowserKey(): string | null {
  try {
    return window.localStorage.getItem(storageKey)
  } catch {
    // The server has no window, and a browser can block storage.
    return null
  }
}

export function storeBrowserKey(key: string): void {
  window.localStorage.setItem(storageKey, key)
}

export function withBrowserKey(url: string): string {
  const key = storedBrowserKey()
  return key === null ? url : `${url}${url.includes('?') ? '&' : '?'}${browserKeyParameter}=${encodeURIComponent(key)}`
}
