import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { createServer } from 'node:https'
import path from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

/**
 * Serves the admission webhooks of the simulated Pods. The API server looks up the endpoints of a webhook's Service
 * itself. Its egress proxy then hands every connection to this server, so nothing connects to a Pod's address.
 */

const namespaces = ['podguard', 'injector', 'certs', 'ca-bundle', 'guards']

export async function startWebhooks(folder: string) {
  const [key, cert, socket, config] = ['hook.key', 'hook.crt', 'egress.sock', 'egress.json'].map((name) =>
    path.join(folder, name),
  )
  const names = `subjectAltName=${namespaces.map((namespace) => `DNS:admission.${namespace}.svc`)}`
  const flags = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=admission'
  execFileSync('openssl', [...flags.split(' '), '-addext', names, '-keyout', key, '-out', cert], { stdio: 'ignore' })

  /** Requests for these paths get no response, as if a NetworkPolicy dropped them. */
  const unreachablePaths = new Set<string>()
  let stamps = 0
  const server = createServer({ key: readFileSync(key), cert: readFileSync(cert) }, async (request, response) => {
    if (unreachablePaths.has(request.url.split('?')[0])) return
    const { apiVersion, kind, request: review } = await json(request)
    const verdict = { uid: review.uid, allowed: true }
    if (request.url.startsWith('/stamp')) {
      // The delay limits how many objects a controller that loops on this webhook can create.
      await sleep(700)
      const patch = [{ op: 'add', path: '/spec/template/metadata/annotations', value: { stamp: `${++stamps}` } }]
      Object.assign(verdict, { patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(patch)).toString('base64') })
    }
    response.setHeader('content-type', 'application/json').end(JSON.stringify({ apiVersion, kind, response: verdict }))
  })
  const proxy = createHttpServer().on('connect', (_request, connection) => {
    connection.on('error', () => connection.destroy()).write('HTTP/1.1 200 OK\r\n\r\n')
    server.emit('connection', connection)
  })
  await once(proxy.listen(socket), 'listening')

  const connection = { proxyProtocol: 'HTTPConnect', transport: { uds: { udsName: socket } } }
  const egressSelections = [{ name: 'cluster', connection }]
  const type = { apiVersion: 'apiserver.k8s.io/v1beta1', kind: 'EgressSelectorConfiguration' }
  writeFileSync(config, JSON.stringify({ ...type, egressSelections }))
  return {
    unreachablePaths,
    caBundle: readFileSync(cert).toString('base64'),
    apiserverFlags: ['--enable-aggregator-routing', `--egress-selector-config-file=${config}`],
    stop: () => void proxy.close(),
  }
}
