/**
 * Returns the page's CSP nonce. Menus need it for the style elements that they add to lock scrolling. It is read from a
 * script's `nonce` property, because browsers hide the attribute.
 */
export function pageNonce(): string | undefined {
  return typeof document === 'undefined' ? undefined : document.querySelector<HTMLElement>('script[nonce]')?.nonce
}
