import { jsonAnswer } from '@/app/api/_http/answers'
import { readText } from '@/app/api/_http/parseBody'
import { onRaw, routesOf } from '@/app/api/_http/routeOf'
import { auditBatchBytes } from '@/lib/http/rejectedBatches'
import { ingestAuditEvents } from '@/lib/query/audit/takeEvents'
import { clusterOf } from '@/lib/query/common/scope'
import { scopeOf } from '@/lib/query/service/serving'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  POST: onRaw('sendAuditEvents', async (served, { cluster }, request) => {
    const row = await clusterOf(scopeOf(served), cluster)
    return jsonAnswer(await ingestAuditEvents(served.audit, row, await readText(request, auditBatchBytes)))
  }),
})
