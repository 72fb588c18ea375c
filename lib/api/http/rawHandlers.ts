import { canAccessCluster } from '../../access'
import type { EndpointName, InputOf } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { safeRedirectPath } from '../../core/safeRedirectPath'
import { clusterOf } from '../../history/common/scope'
import { auditBatchBytes } from '../../http/rejectedBatches'
import { eventStream } from '../../live'
import { about, configurationStatus } from '../../query/service/about'
import { type RequestContext, scopeOf } from '../../query/service/serverContext'
import { type DownloadName, downloads, type handlers } from '../handlers'
import { downloadResponse, fileResponse } from './downloadResponse'
import { readBodyText } from './parseBody'
import { noProvider, providerRedirect } from './providerRedirect'
import { jsonResponse, textResponse } from './responses'

export type RawHandler<N extends EndpointName> = (
  context: RequestContext,
  input: InputOf<N>,
  request: Request,
) => Promise<Response>
export type RawName = Exclude<EndpointName, keyof typeof handlers | 'livez' | 'readyz'>

const yaml = 'application/yaml; charset=utf-8'
const done = (cookies: Headers) => jsonResponse({ done: true }, cookies)

function download<N extends DownloadName>(name: N): RawHandler<N> {
  return async (context, input, { signal }) =>
    downloadResponse(await downloads[name](scopeOf(context, signal), input), context.isStillAuthorized)
}

/** The document is cached, because generating it takes longer than most requests. */
let openapi: { readonly version: string; readonly document: unknown } | null = null

/** The endpoints that read the HTTP request or build their own response. */
export const rawHandlers: { readonly [N in RawName]: RawHandler<N> } = {
  export: download('export'),
  exportChanges: download('exportChanges'),
  coverSheet: download('coverSheet'),
  exportRequests: download('exportRequests'),
  report: download('report'),
  reportOfAll: download('reportOfAll'),
  about: async (context, _, { signal }) => jsonResponse(await about(scopeOf(context, signal), context)),
  configuration: async (context, _, { signal }) =>
    jsonResponse(await configurationStatus(scopeOf(context, signal), context)),
  async openapi({ version }) {
    const { openapiDocument } = await import('../../contract/api/openapi')
    if (openapi?.version !== version) openapi = { version, document: openapiDocument(version) }
    return jsonResponse(openapi.document)
  },
  async exposition(context, _, { signal }) {
    const { exposition } = await import('../../query/service/exposition')
    const text = await exposition(scopeOf(context, signal), context)
    return textResponse(text, 200, 'text/plain; version=0.0.4; charset=utf-8')
  },
  async grafanaDashboard(context, _, { signal }) {
    const { exposedFamilies } = await import('../../query/service/exposition')
    const { grafanaDashboard } = await import('../../query/service/grafanaDashboard')
    const text = JSON.stringify(grafanaDashboard(await exposedFamilies(scopeOf(context, signal), context)), null, 2)
    return fileResponse(`${text}\n`, 'etcdscope-dashboard.json', 'application/json; charset=utf-8')
  },
  async alertRuleCode(context, _, { signal }) {
    const { alertRuleCode } = await import('../alerts/ruleCode')
    return fileResponse(await alertRuleCode(scopeOf(context, signal)), 'etcdscope-alerts.yml', yaml)
  },
  async alertRuleFile(context, _, { signal }) {
    const { alertRuleFile } = await import('../alerts/backtestAlertRule')
    return fileResponse(await alertRuleFile(scopeOf(context, signal)), 'etcdscope-rules.yml', yaml)
  },
  async sendAuditEvents(context, { cluster }, request) {
    const { ingestAuditEvents } = await import('../../query/audit/ingestAuditEvents')
    const row = await clusterOf(scopeOf(context), cluster)
    const text = await readBodyText(request, auditBatchBytes)
    return jsonResponse(await ingestAuditEvents(context.audit, row, text, scopeOf(context).nowMs))
  },
  async sendLogs(context, input, request) {
    if ((request.headers.get('content-encoding') ?? 'identity') !== 'identity') {
      const message = 'Compressed requests are not supported. Turn off compression in the log shipper.'
      throw badRequest('content-encoding', message)
    }
    const { sendLogs } = await import('../../query/logs/sendLogs')
    const text = await readBodyText(request, auditBatchBytes)
    return jsonResponse(await sendLogs(scopeOf(context), context.audit, input, text))
  },
  signIn: async ({ access }, { body }, { headers }) => done(await access.passwords.signIn(body, headers)),
  signInWithLink: async ({ access }, { body }, { headers }) => done(await access.passwords.useLink(body, headers)),
  async signInAsOwner({ access: { owner } }, { body }, { headers }) {
    if (owner === null) throw new AppError('NOT_FOUND', 'This server does not accept such a link.', { subject: 'link' })
    const { browserKey, cookies } = owner.useLink(body.link, headers)
    return jsonResponse({ browserKey }, cookies)
  },
  changePassword: async ({ access }, { body }, { headers }) => done(await access.passwords.change(body, headers)),
  signOut: async ({ access }, _, { headers }) => done(await access.sessions.end(headers)),
  async beginSignIn({ access: { provider } }, { to }, { headers }) {
    if (provider === null) throw noProvider()
    return providerRedirect(() => provider.begin(safeRedirectPath(to), headers))
  },
  async finishSignIn({ access: { provider } }, _, { url, headers }) {
    if (provider === null) throw noProvider()
    return providerRedirect(() => provider.finish(new URL(url).searchParams, headers))
  },
  /** Everything that can fail runs before the stream opens, because an open stream cannot return an error status. */
  async stream(context, input, { headers, signal }) {
    const cluster = input.cluster ?? null
    if (cluster !== null) await clusterOf(scopeOf(context), cluster)
    const subscription = await context.live.subscribe({
      cluster,
      isVisible: (name) => canAccessCluster(context.caller, name),
      lastEventId: headers.get('last-event-id') ?? input.lastEventId ?? null,
    })
    return new Response(eventStream(subscription, { signal, isAuthorized: context.isStillAuthorized }), {
      headers: {
        'content-type': 'text/event-stream; charset=utf-8',
        'cache-control': 'no-cache, no-transform',
        'x-accel-buffering': 'no',
      },
    })
  },
}
