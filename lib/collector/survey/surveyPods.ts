import { z } from 'zod'
import type { ApiClient } from '../../apiserver'
import type { ClusterSettings } from '../../config/settings'
import { type Container, containerStart, podWithContainers } from '../../doctor/containerStart'
import type { MemberFacts } from '../../doctor/facts'
import { settingsOfStart } from '../../doctor/settings'
import { readCertificateChain } from '../../etcd'
import { type EtcdPod, findPods } from '../logs/podLogs'
import { certificateFacts, withoutTls } from './surveyCertificates'
import type { SurveyContext } from './surveyContext'

/** Reads the settings of etcd's Pods from their specs, and their certificates through port forwards. */

const podList = z.object({ items: z.array(podWithContainers) })

export interface SurveyedPod extends EtcdPod {
  /** The defaults depend on the version, which is known only after the member has responded. */
  factsAt(version: string | undefined): MemberFacts
}

export async function surveyPods(
  client: ApiClient,
  wanted: NonNullable<ClusterSettings['metricsPods']>,
  memberNames: readonly string[],
  signal: AbortSignal,
): Promise<SurveyedPod[]> {
  const pods = (await findPods(client, wanted, memberNames, signal)).map(async (pod) => {
    // A list needs no permission beyond the one that finds the Pods.
    const query = { fieldSelector: `metadata.name=${pod.pod}` }
    const { items } = podList.parse(await client.json(`/api/v1/namespaces/${pod.namespace}/pods`, query, signal))
    const etcd = items[0]?.spec.containers.find(({ name }) => name === pod.container)
    return { ...pod, factsAt: (version: string | undefined) => factsOf(pod.member, etcd, version) }
  })
  return await Promise.all(pods)
}

function factsOf(name: string, etcd: Container | undefined, version: string | undefined): MemberFacts {
  const given = etcd && containerStart(etcd)
  if (given === undefined) return { name, clientUrls: [], peerUrls: [] }
  const start = settingsOfStart({ ...given, version })
  const urlsIn = (flag: string) => start.settings?.[flag]?.split(',') ?? []
  return {
    name,
    clientUrls: urlsIn('advertise-client-urls'),
    peerUrls: urlsIn('initial-advertise-peer-urls'),
    ...start,
  }
}

/** A port forward reaches only loopback, on which kubeadm serves the client port but not the peer port. */
export async function surveyPodCertificates(client: ApiClient, pods: readonly SurveyedPod[], context: SurveyContext) {
  const { clock, signal } = context
  const reads = pods.flatMap((pod) => {
    const { settings, clientUrls } = pod.factsAt(undefined)
    const urls = settings?.['listen-client-urls']?.split(',') ?? clientUrls
    const url = urls.find((one) => one.startsWith('https:') && URL.canParse(one))
    return url === undefined ? [] : read(pod, url)
  })
  async function read(pod: SurveyedPod, url: string) {
    const stream = await client.portForward({ ...pod, port: Number(new URL(url).port) }, signal).catch(() => null)
    const chain = stream === null ? [] : await readCertificateChain(url, withoutTls, clock, signal, stream)
    stream?.destroy()
    return { endpoint: `the client port of ${pod.member}`, chain }
  }
  const hasPeerTls = pods.some((pod) => pod.factsAt(undefined).peerUrls.some((url) => url.startsWith('https:')))
  const peers = hasPeerTls ? [{ endpoint: 'the peer ports', chain: [] }] : []
  return certificateFacts([...(await Promise.all(reads)), ...peers], withoutTls)
}
