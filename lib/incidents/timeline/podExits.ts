import { z } from 'zod'
import { addressesOf, listedName } from '../../core/cluster/memberName'
import type { TimeSpan } from '../../core/time/timeSpan'
import { decodeStored } from '../../kubernetes/decode/decodedObjectCache'
import { findMember } from '../../members/identity'
import type { ClusterRef, StoreReader } from '../../store/store'

/** How the container of a member ended, as its kubelet reported it in the recorded status of the Pod. */
export interface PodExit {
  readonly member: string
  readonly atMs: number
  readonly code: number
  readonly isOutOfMemory: boolean
}

const terminated = z.object({ exitCode: z.number().default(0), reason: z.string().optional(), finishedAt: z.string() })
const state = z.object({ terminated }).optional().catch(undefined)
const words = z.array(z.string()).default([])
const pod = z.object({
  spec: z.object({ containers: z.array(z.object({ name: z.string(), command: words, args: words })) }),
  status: z.object({ containerStatuses: z.array(z.object({ name: z.string(), state, lastState: state })) }),
})

/** An etcd Pod in any other namespace belongs to an application. */
const etcdPods = { resources: ['pods'], namespaces: ['kube-system', 'openshift-etcd'], keyPart: Buffer.from('/etcd-') }
const maxVersions = 100

export async function readPodExits(
  reader: StoreReader,
  cluster: ClusterRef,
  span: TimeSpan,
  names: readonly string[],
): Promise<PodExit[]> {
  const members = [...new Set(names)].map((name) => ({ name, ids: [] }))
  const rows = await reader.changes(
    cluster,
    { ...etcdPods, ...span },
    { order: 'desc', limit: maxVersions, after: null },
  )
  const exits = await Promise.all(
    rows.map(async ({ epoch, key, revision, name }) => {
      const { value } = (await reader.valueAt(cluster, epoch, key, revision).catch(() => null)) ?? {}
      const { spec, status } = pod.safeParse(value && decodeStored(value).object).data ?? {}
      const etcd = spec?.containers.find((one, _, all) => one.name === 'etcd' || all.length === 1)
      const flags = [...(etcd?.command ?? []), ...(etcd?.args ?? [])]
      const member =
        members.find((one) => isStartedAs(one.name, flags)) ?? findMember({ ids: [], pod: name ?? '' }, members)
      const { state, lastState } = status?.containerStatuses.find((one) => one.name === etcd?.name) ?? {}
      return [state?.terminated, lastState?.terminated].flatMap((end) =>
        member && end
          ? {
              member: member.name,
              atMs: Date.parse(end.finishedAt),
              code: end.exitCode,
              isOutOfMemory: end.reason === 'OOMKilled',
            }
          : [],
      )
    }),
  )
  return exits.flat()
}

/** A name that repeats is followed by an address, which the member must advertise. */
function isStartedAs(shown: string, flags: readonly string[]): boolean {
  const name = listedName(shown)
  const urls = flags.flatMap((flag) => /^--(?:initial-)?advertise-\w+-urls=(.*)/.exec(flag)?.[1]?.split(',') ?? [])
  const names = [name, ...addressesOf({ clientUrls: urls, peerUrls: [] }).map((address) => `${name}@${address}`)]
  return flags.includes(`--name=${name}`) && names.includes(shown)
}

/** etcd ends with 0 or with the signal SIGTERM after it has shut down. */
export const isCleanExit = ({ code, isOutOfMemory }: PodExit) => !isOutOfMemory && (code === 0 || code === 143)

/** `times` is empty, or has the form " twice". */
export const podExitText = ({ member, code, isOutOfMemory }: PodExit, times = '') =>
  isOutOfMemory
    ? `${member} was killed${times} for lack of memory (exit code ${code})`
    : `${member} exited${times} with code ${code}`
