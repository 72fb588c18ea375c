/**
 * The CSP nonce for style elements, which menus add to lock scrolling. Browsers hide the attribute, but running scripts
 * can read the property.
 */
export function pageNonce(): string | undefined {
  return typeof document === 'undefined' ? undefined : document.querySelector<HTMLElement>('script[nonce]')?.nonce
}
