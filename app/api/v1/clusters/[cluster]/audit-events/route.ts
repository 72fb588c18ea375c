import { readBodyText } from '@/app/api/_http/parseBody'
import { jsonResponse } from '@/app/api/_http/responses'
import { onRaw, routesOf } from '@/app/api/_http/routeOf'
import { auditBatchBytes } from '@/lib/http/rejectedBatches'
import { ingestAuditEvents } from '@/lib/query/audit/ingestAuditEvents'
import { clusterOf } from '@/lib/query/common/scope'
import { scopeOf } from '@/lib/query/service/serverContext'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  POST: onRaw('sendAuditEvents', async (context, { cluster }, request) => {
    const row = await clusterOf(scopeOf(context), cluster)
    return jsonResponse(await ingestAuditEvents(context.audit, row, await readBodyText(request, auditBatchBytes)))
  }),
})
