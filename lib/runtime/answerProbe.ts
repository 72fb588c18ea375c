import type { IncomingMessage, ServerResponse } from 'node:http'
import { routes } from '../contract/api/routes'
import type { Router } from '../core/sharedRouter'

const probePaths: readonly string[] = [routes.livez.path, routes.readyz.path]

export const isProbe = ({ method, url = '' }: IncomingMessage): boolean => method === 'GET' && probePaths.includes(url)

/**
 * Passes a probe straight to the router. Next.js takes several iterations of the event loop for a request, and on a
 * busy server each of them waits for a step of another request (ADR 0285).
 */
export async function answerProbe(router: Router, { url = '', headers }: IncomingMessage, response: ServerResponse) {
  const request = new Request(`http://localhost${url}`, { headers: { host: headers.host ?? '' } })
  const answer = await router('GET', [url.slice(1)], request)
  response.writeHead(answer.status, Object.fromEntries(answer.headers)).end(await answer.text())
}
