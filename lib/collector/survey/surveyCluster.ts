import { type ApiClient, apiLimits, createApiClient } from '../../apiserver'
import { contextTargetOf } from '../../config/clusters/commandContext'
import { type ClusterSettings, hasMetricsPorts } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { AppError, errorMessage } from '../../core/errors'
import type { Facts, MemberFacts, ReadObject } from '../../doctor/facts'
import { objectsIn } from '../../kubernetes/dependencies/paths'
import { findUnreadable, takeInventory } from '../apiserver/apiInventory'
import type { SurveyContext } from './surveyContext'
import { surveyEndpoints } from './surveyEndpoints'
import { surveyMetricsPorts } from './surveyMetricsPorts'
import { type SurveyedPod, surveyPodCertificates, surveyPods } from './surveyPods'
import { surveyStorage } from './surveyStorage'

interface SurveyOptions extends Pick<SurveyContext, 'recognize'> {
  readonly clock: Clock
  /** When it aborts, the survey ends with what it has. */
  readonly signal: AbortSignal
  /** Measuring the load and trying each resource take a few seconds. A recorded cluster has both in its history. */
  readonly measuresLoad: boolean
}

/** Looks at a cluster once, for the checks of `doctor`. It never rejects: what cannot be read becomes a note. */
export async function surveyCluster(settings: ClusterSettings, options: SurveyOptions): Promise<Facts> {
  const { clock, signal, recognize } = options
  const { kubernetes, metricsPods, endpoints } = settings
  const notes = new Set<string>()
  const context = { settings, clock, signal, recognize, note: (text: string) => void notes.add(text) }
  const attempt = <T>(what: string, work: Promise<T>) =>
    work.catch((error: unknown) => {
      if (!(error instanceof AppError && error.code === 'NOT_FOUND'))
        notes.add(`${what} were not read. ${signal.aborted ? 'There was no response in time.' : errorMessage(error)}`)
      return undefined
    })
  const isDirect = endpoints.length > 0
  const client = kubernetes && createApiClient({ settings: kubernetes, clock, limits: apiLimits })

  async function surveyMembers(): Promise<Partial<Facts>> {
    const canScrape = client && hasMetricsPorts(settings)
    const surveying = isDirect ? surveyEndpoints(context) : canScrape ? surveyMetricsPorts(client, context) : undefined
    const facts = surveying && (await attempt("etcd's members", surveying))
    if (!client || !metricsPods || facts?.members === undefined) return facts ?? {}
    const names = facts.members.map(({ name }) => name)
    const pods = (await attempt("etcd's Pods", surveyPods(client, metricsPods, names, signal))) ?? []
    return {
      ...(!isDirect && (await surveyPodCertificates(client, pods, context))),
      ...facts,
      members: facts.members.map((member) => withPod(member, pods)),
    }
  }

  const [members, storage] = await Promise.all([
    surveyMembers(),
    client && attempt("The API server's metrics", surveyStorage(client, context, options.measuresLoad)),
  ])
  // These requests come last, because they would count as load.
  // If etcd's keys were read, they have decided. That etcd need not be the one behind the API server.
  const installed =
    client &&
    members.isKubernetes === undefined &&
    (await recognize(objectReader(client, signal), members.members ?? []))
  const unreadable = client && options.measuresLoad ? await surveyResources(client, context) : undefined
  return {
    unreadable,
    nowMs: clock.nowMs(),
    origin: isDirect ? 'etcd' : 'apiserver',
    members: [],
    problems: [],
    ...storage,
    ...members,
    ...installed,
    // The stored values are better evidence than the API server's counters.
    secrets: members.secrets ?? storage?.secrets,
    isKubernetes: members.isKubernetes ?? (client ? true : undefined),
    hasKubeconfig: Boolean(client),
    commandTarget: contextTargetOf(settings),
    notes: [...notes],
  }
}

const objectReader =
  (client: ApiClient, signal: AbortSignal): ReadObject =>
  ({ group, plural }) =>
    client.json(`${group === '' ? '/api' : `/apis/${group}`}/v1/${plural}`, { limit: '1' }, signal).then(
      (list) => objectsIn(list, 'items')[0],
      () => undefined,
    )

/** The result is unknown if no resource can be listed. The notes on the other requests already give the reason. */
async function surveyResources(client: ApiClient, { settings, clock, signal }: SurveyContext) {
  const context = { client, limits: apiLimits, clock, signal }
  return takeInventory(settings, context)
    .then(async (inventory) => [
      ...(await findUnreadable(inventory, context, { opensWatches: true })),
      // A group whose discovery fails does not name its resources.
      ...[...inventory.unknownGroups].map((group) => ({ resource: `*.${group}`, reason: 'no-response' as const })),
    ])
    .catch(() => undefined)
}

/** The member list and the command line of the process are more current than the spec of its Pod. */
function withPod(member: MemberFacts, pods: readonly SurveyedPod[]): MemberFacts {
  const atPeerUrl = pods.filter((one) => one.factsAt(undefined).peerUrls.some((url) => member.peerUrls.includes(url)))
  const own = atPeerUrl.length === 1 ? atPeerUrl[0] : pods.find((one) => one.member === member.name)
  const pod = own?.factsAt(member.version)
  if (pod === undefined) return member
  return {
    ...pod,
    ...member,
    ...(member.peerUrls.length === 0 && { clientUrls: pod.clientUrls, peerUrls: pod.peerUrls }),
    settings: { ...pod.settings, ...member.settings },
  }
}
