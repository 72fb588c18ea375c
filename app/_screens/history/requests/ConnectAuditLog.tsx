'use client'

import { sharedEndpointHref } from '@/app/_client/api'
import { CopyButton } from '@/app/_ui/CopyButton'
import { Panel } from '@/app/_ui/Panel'
import type { ResponseOf } from '@/lib/contract'
import { basePath, externalHref } from '@/lib/core/basePath'
import { auditWebhookFile } from '@/lib/format/auditWebhookFile'

export type Webhook = ResponseOf<'clients'>['webhook']

export function ConnectAuditLog({ cluster, webhook }: { cluster: string; webhook: Webhook }) {
  const origin = webhook.externalUrl ?? `${window.location.origin}${basePath}`
  const isHttps = origin.startsWith('https:')
  const file = auditWebhookFile(
    externalHref(origin, sharedEndpointHref('sendAuditEvents', { cluster })),
    webhook.needsToken,
  )
  return (
    <Panel title="Connect the audit webhook">
      <div className="connect-audit">
        <p>
          The API server’s audit log adds the user, address and client to each change. You can also follow a log file
          with <code>audit.logFile</code>, or load one with <code>etcdscope import-audit</code>. A managed cluster such
          as EKS does not accept these flags, so export its audit log from the provider and load that.
        </p>
        {webhook.needsToken && !isHttps ? (
          <p>
            <b>The webhook needs HTTPS.</b> The API server does not send its token to <code>{origin}</code>. Set{' '}
            <code>ETCDSCOPE_TLS_CERT_FILE</code> and <code>ETCDSCOPE_TLS_KEY_FILE</code>, or use a TLS proxy. Then set{' '}
            <code>ETCDSCOPE_EXTERNAL_URL</code> to the https:// URL.
          </p>
        ) : (
          <>
            <p>
              Pass this file to <code>--audit-webhook-config-file</code>, and add{' '}
              <code>--audit-webhook-truncate-enabled</code>.
              {isHttps && (
                <>
                  {' '}
                  Save the CA certificate next to it as <code>etcdscope-ca.crt</code>.
                </>
              )}
              {webhook.needsToken && (
                <>
                  {' '}
                  Create a token with the sender role in Settings, and save it there as <code>etcdscope-token</code>.
                </>
              )}
            </p>
            {webhook.externalUrl === null && (
              <p>
                The URL is the one in your browser. If the API server needs another one, set{' '}
                <code>ETCDSCOPE_EXTERNAL_URL</code>.
              </p>
            )}
            <pre>{file}</pre>
            <CopyButton label="Copy" text={() => file} />
          </>
        )}
      </div>
    </Panel>
  )
}
