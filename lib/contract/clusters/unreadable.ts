import { z } from 'zod'
import { time } from '../api/common'
import { unreadableReasonIds } from './unreadableReasons'

export const unreadableResourceMetric = 'etcdscope_resource_unreadable'

/** A Kubernetes resource that the API server serves, but that cannot be listed or watched. */
export const unreadableResource = z.object({
  resource: z
    .string()
    .describe(
      'For example `deployments.apps`, `shop/pods` if the scope lists namespaces, or `*.example.com` for a whole API group.',
    ),
  except: z.array(z.string()).optional().describe('For a whole API group, those of its resources that are known.'),
  reason: z
    .enum(unreadableReasonIds)
    .describe(
      '`forbidden`, `other-etcd`, `unsupported`, `undiscovered`, `removed`, `too-slow`, `expired` and `unlisted` are ' +
        'limits of etcdscope. The others are cluster problems.',
    ),
  key: z
    .string()
    .optional()
    .describe('The etcd key that the API server cannot read, if it names one. For `too-slow`, the key prefix.'),
  webhook: z.string().optional().describe('The host of the failing webhook, if the API server names it.'),
  status: z.number().int().optional().describe('The HTTP status, if the reason is `server-error`.'),
  since: time,
})
export type UnreadableResource = z.infer<typeof unreadableResource>
