import { z } from 'zod'
import type { ApiClient } from '../../apiserver'
import { AppError } from '../../core/errors'
import { LineBuffer } from '../../core/text/lineBuffer'
import { maxLogLineLength } from '../../logs/parse/logParser'

/** Finds etcd's Pods and reads their logs through the API server. */

const container = z.object({
  name: z.string(),
  command: z.array(z.string()).default([]),
  args: z.array(z.string()).default([]),
})
const podList = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string() }),
      spec: z.object({ nodeName: z.string().optional(), containers: z.array(container) }),
    }),
  ),
})

export interface EtcdPod {
  readonly namespace: string
  readonly pod: string
  readonly container: string
  readonly member: string
  readonly node?: string
  /** The plain HTTP port in `--listen-metrics-urls`. */
  readonly metricsPort?: number
}

/** An etcd cluster never has this many members, so matching more Pods means that the selector is wrong. */
const maxPods = 15

export async function findPods(
  client: ApiClient,
  wanted: {
    namespace: string
    pod?: string | undefined
    podSelector?: string | undefined
    container?: string | undefined
  },
  memberNames: readonly string[],
  signal: AbortSignal,
): Promise<EtcdPod[]> {
  const { namespace, pod, podSelector = '' } = wanted
  const selector = pod === undefined ? { labelSelector: podSelector } : { fieldSelector: `metadata.name=${pod}` }
  const query = { ...selector, limit: String(maxPods + 1) }
  const { items } = podList.parse(await client.json(`/api/v1/namespaces/${namespace}/pods`, query, signal))
  if (items.length === 0 || items.length > maxPods) {
    const count = items.length === 0 ? 'No Pod' : `More than ${maxPods} Pods`
    throw new AppError('NOT_FOUND', `${count} in ${namespace} matched ${pod ?? podSelector}.`)
  }
  const pods = items.map(({ metadata: { name }, spec: { nodeName, containers } }) => {
    const etcd = containers.find((one) => one.name === (wanted.container ?? 'etcd')) ?? containers[0]
    const line = [...(etcd?.command ?? []), ...(etcd?.args ?? [])].join(' ')
    const port = /--listen-metrics-urls[= ](?:\S*,)?http:[^\s,]*:(\d+)/.exec(line)?.[1]
    // Take the member name from `--name`. If that is unusable, as in `--name=$(POD_NAME)`, find a member that is named
    // after the Pod or its node. On RKE2, the member name is the node name plus a suffix.
    const flag = /--name[= ]([\w.-]+)(?: |$)/.exec(line)?.[1]
    const known =
      memberNames.find((one) => one === name) ??
      memberNames.find((one) => one === nodeName || one.replace(/-[0-9a-f]{8}$/, '') === nodeName)
    return {
      namespace,
      pod: name,
      container: wanted.container ?? etcd?.name ?? '',
      member: flag ?? known ?? name,
      ...(nodeName && { node: nodeName }),
      ...(port && { metricsPort: Number(port) }),
    }
  })
  // If several members have the same `--name`, the log of each is labelled with its Pod's name, which is unique.
  const isRepeated = (member: string) =>
    pods.filter((one) => one.member === member).length > 1 || memberNames.filter((one) => one === member).length > 1
  return pods.map((one) => (isRepeated(one.member) ? { ...one, member: one.pod } : one))
}

/** Parses the timestamp that the kubelet prepends to a log line, in epoch microseconds. */
function microsOf(line: string): number {
  const [, seconds, fraction = '', zone] = /^([\d:T-]{19})(?:\.(\d+))?(Z|[+-][\d:]{5}) /.exec(line) ?? []
  return Date.parse(`${seconds}${zone}`) * 1000 + Number(fraction.slice(0, 6).padEnd(6, '0'))
}

/**
 * Returns a function that reads the lines after those it has already delivered, until the container stops. It first
 * reads the previous container's log, which has the last lines before a restart.
 */
export function createPodLogReader(
  client: ApiClient,
  { namespace, pod, container }: EtcdPod,
  sinceMs: number,
): (signal: AbortSignal, onLines: (lines: readonly string[]) => Promise<void>) => Promise<void> {
  const path = `/api/v1/namespaces/${namespace}/pods/${pod}/log`
  let deliveredMicros = sinceMs * 1000

  async function open(mode: 'previous' | 'follow', signal: AbortSignal) {
    // The API server accepts only whole seconds, so some lines arrive again.
    const sinceTime = new Date(deliveredMicros / 1000).toISOString().replace(/\.\d+/, '')
    try {
      return await client.open(path, { container, timestamps: 'true', sinceTime, [mode]: 'true' }, signal, '*/*')
    } catch (error) {
      // A container that never restarted has no previous log.
      if (mode === 'previous') return []
      if (!(error instanceof AppError) || error.code !== 'PERMISSION_DENIED') throw error
      throw new AppError('PERMISSION_DENIED', `Permission denied (403). Grant get on pods/log in ${namespace}.`)
    }
  }

  return async (signal, onLines) => {
    for (const mode of ['previous', 'follow'] as const) {
      const [afterMicros, buffer] = [deliveredMicros, new LineBuffer(maxLogLineLength)]
      const response = await open(mode, signal)
      if (mode === 'follow') await onLines([])
      for await (const chunk of response) {
        const lines = [...buffer.take(chunk)].filter((line) => microsOf(line) > afterMicros)
        if (lines.length === 0) continue
        await onLines(lines)
        deliveredMicros = Math.max(deliveredMicros, microsOf(lines.at(-1) ?? ''))
      }
    }
  }
}
