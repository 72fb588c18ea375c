import { rawRouteOf } from '@/app/api/_http/routeOf'
import { canAccessCluster } from '@/lib/access'
import { eventStream } from '@/lib/live'
import { clusterOf } from '@/lib/query/common/scope'
import { scopeOf } from '@/lib/query/service/serverContext'

export const dynamic = 'force-dynamic'

/** Everything that can fail runs before the stream opens, because an open stream cannot return an error status. */
export const { GET, POST, PUT, PATCH, DELETE } = rawRouteOf('stream', async (context, input, request) => {
  const cluster = input.cluster ?? null
  if (cluster !== null) await clusterOf(scopeOf(context), cluster)
  const lastEventId = request.headers.get('last-event-id') ?? input.lastEventId ?? null
  const subscription = await context.live.subscribe({
    cluster,
    isVisible: (name) => canAccessCluster(context.caller, name),
    lastEventId,
  })
  return new Response(eventStream(subscription, { signal: request.signal, isAuthorized: context.isStillAuthorized }), {
    headers: {
      'content-type': 'text/event-stream; charset=utf-8',
      'cache-control': 'no-cache, no-transform',
      'x-accel-buffering': 'no',
    },
  })
})
