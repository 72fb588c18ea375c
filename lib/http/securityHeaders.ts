import { randomBytes } from 'node:crypto'

const nonceBytes = 16

/**
 * Builds the Content Security Policy of one response. Only scripts with its nonce, and the scripts that they load, may
 * run. Next.js reads the nonce from the request's Content-Security-Policy header and adds it to every script tag.
 *
 * `style` attributes are allowed, because server-rendered pages position bars and ticks with them. They cannot load
 * anything from another origin. `dev` adds what hot reloading and the Next.js error overlay need.
 */
export function contentSecurityPolicy(dev: boolean, nonce = randomBytes(nonceBytes).toString('base64')): string {
  return [
    "default-src 'none'",
    `script-src 'self' 'nonce-${nonce}' 'strict-dynamic'${dev ? " 'unsafe-eval'" : ''}`,
    `style-src 'self' ${dev ? "'unsafe-inline'" : `'nonce-${nonce}'`}`,
    "style-src-attr 'unsafe-inline'",
    "img-src 'self' data:",
    "font-src 'self'",
    `connect-src 'self'${dev ? ' ws: wss:' : ''}`,
    "base-uri 'none'",
    "form-action 'self'",
    "frame-ancestors 'none'",
  ].join('; ')
}

export const securityHeaders: ReadonlyMap<string, string> = new Map([
  ['X-Content-Type-Options', 'nosniff'],
  ['X-Frame-Options', 'DENY'],
  ['Referrer-Policy', 'no-referrer'],
  ['Cross-Origin-Opener-Policy', 'same-origin'],
  ['Cross-Origin-Resource-Policy', 'same-origin'],
  ['Permissions-Policy', 'camera=(), microphone=(), geolocation=()'],
])
