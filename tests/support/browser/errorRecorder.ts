import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'

/** Runs before the page's own scripts. It collects what `watchErrors` collects in Chromium. */
const recorder = `
  window.pageErrors = [];
  addEventListener('error', (event) => pageErrors.push(event.message ?? 'failed to load ' + event.target.outerHTML), true);
  addEventListener('unhandledrejection', (event) => pageErrors.push(String(event.reason)));
  addEventListener('securitypolicyviolation', (event) => pageErrors.push(event.effectiveDirective + ' stopped ' + event.blockedURI));
  console.error = (...parts) => pageErrors.push(parts.join(' '));
`

/** The proxy never answers a request for this path. */
export const pendingPath = '/pending'

/**
 * Starts a proxy whose pages collect their errors in `window.pageErrors`. WebDriver can neither read the console nor run a
 * script before a page loads. The Content-Security-Policy of the page stays in force.
 */
export async function startErrorRecorder(target: string) {
  const server = createServer((incoming, outgoing) => {
    if (incoming.url === pendingPath) return
    const headers = { ...incoming.headers, 'accept-encoding': 'identity' }
    const forwarded = request(`${target}${incoming.url}`, { method: incoming.method, headers }, async (response) => {
      // The browser has left the page, and a pipeline to a closed stream throws.
      if (outgoing.destroyed) return void response.destroy()
      const status = response.statusCode ?? 502
      if (!response.headers['content-type']?.startsWith('text/html')) {
        pipeline(response, outgoing.writeHead(status, response.headers), () => {})
        return
      }
      const { 'content-length': _length, ...kept } = response.headers
      const [, nonce] = /'nonce-([^']+)'/.exec(String(kept['content-security-policy'])) ?? []
      const page = await text(response)
      outgoing
        .writeHead(status, kept)
        .end(page.replace('<head>', `<head><script nonce="${nonce}">${recorder}</script>`))
    })
    forwarded.on('error', () => outgoing.destroy())
    incoming.pipe(forwarded)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stop() {
      server.close()
      server.closeAllConnections()
    },
  }
}
