import { z } from 'zod'
import { clusterName } from './common'

/**
 * Frames of `/stream` name only the topic that changed, and the client refetches its queries for that topic. The SSE ID
 * is the cursor. A client that reconnects with Last-Event-ID gets one `changed` frame per topic that changed since.
 */
export const streamTopic = z.enum([
  'changes',
  'members',
  'leader',
  'metrics',
  'state',
  'alerts',
  'workloads',
  'purges',
  'problems',
])
export type StreamTopic = z.infer<typeof streamTopic>

export const changedFrame = z.object({
  topic: streamTopic,
  cluster: clusterName,
  cursor: z.string().describe('For the changes topic, the last stored epoch:revision. For other topics, a counter.'),
})
export type ChangedFrame = z.infer<typeof changedFrame>

export const streamQuery = z.object({ cluster: clusterName.optional() })
