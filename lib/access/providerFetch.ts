import type { CustomFetch } from 'openid-client'
import { proxyFor } from '../core/outbound/proxyFor'
import { sendRequest } from '../core/outbound/sendRequest'

const maxResponseBytes = 4 * 1024 * 1024

/** The HTTP client for openid-client. It replaces the built-in `fetch`, which ignores the proxy variables. */
export const providerFetch: CustomFetch = async (href, { method, headers, body, signal }) => {
  const url = new URL(href)
  // The authorization code flow sends only forms.
  const form = body instanceof URLSearchParams ? body.toString() : undefined
  const response = await sendRequest(url, { method, headers, body: form, signal, agent: false, proxy: proxyFor(url) })
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response) {
    chunks.push(chunk)
    bytes += chunk.length
    if (bytes > maxResponseBytes) throw new Error(`the response exceeds ${maxResponseBytes} bytes`)
  }
  return new Response(bytes === 0 ? null : Buffer.concat(chunks), {
    status: response.statusCode ?? 0,
    headers: Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]),
  })
}
