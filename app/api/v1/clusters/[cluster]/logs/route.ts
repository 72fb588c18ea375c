import { readBodyText } from '@/app/api/_http/parseBody'
import { jsonResponse } from '@/app/api/_http/responses'
import { on, onRaw, routesOf } from '@/app/api/_http/routeOf'
import { badRequest } from '@/lib/core/errors'
import { auditBatchBytes } from '@/lib/http/rejectedBatches'
import { logLines } from '@/lib/query/logs/logLines'
import { sendLogs } from '@/lib/query/logs/sendLogs'
import { scopeOf } from '@/lib/query/service/serverContext'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: on('logLines', logLines),
  POST: onRaw('sendLogs', async (context, input, request) => {
    if ((request.headers.get('content-encoding') ?? 'identity') !== 'identity') {
      const message = 'Compressed requests are not supported. Turn off compression in the log shipper.'
      throw badRequest('content-encoding', message)
    }
    return jsonResponse(
      await sendLogs(scopeOf(context), context.audit, input, await readBodyText(request, auditBatchBytes)),
    )
  }),
})
