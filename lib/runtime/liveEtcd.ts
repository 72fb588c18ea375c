import { checkPrometheus } from '../archive/prometheus/checkPrometheus'
import { Membership } from '../collector/etcd/membership'
import type { ClusterSettings } from '../config/settings'
import { type ConnectionInput, clusterSnapshot, type EtcdLeasesResponse } from '../contract'
import type { Clock } from '../core/clock'
import { AppError, badRequest, errorMessage } from '../core/errors'
import { keyFieldsOf } from '../core/text/keyBytes'
import { timeOf } from '../core/time/instant'
import type { Facts } from '../doctor/facts'
import {
  checkEndpoints,
  connectMember,
  foreignCluster,
  isAuthError,
  type MemberConnection,
  otherMembers,
  probeOf,
  surveyAccess,
  surveyLeases,
} from '../etcd'
import { cacheFor } from '../history/common/readerCache'
import type { LiveEtcd } from '../history/common/scope'
import { distributionFacts } from '../query/doctor/distributionFacts'
import type { StoreReader } from '../store'
import { clusterOfEntry } from './connect/clusterOfEntry'
import { entryOfForm, fieldOfSetting, formError } from './connect/formEntry'

/** At most this many leases are listed. The others are only counted. */
const leasesLimit = 500
const firstKeys = 3
/** The deadline is short because a user is waiting. */
const deadlineMs = 3_000
const surveyDeadlineMs = 20_000
/** Viewers share a survey, so that they cannot load the cluster by reloading a page. */
const cachedSurvey = cacheFor<Facts>(30_000)
const surveyedState = clusterSnapshot.pick({ members: true, alarms: true })

/** Queries etcd directly. `clusters` is a function because reloads and the demo's startup change the list. */
export function createLiveEtcd(
  clusters: () => readonly ClusterSettings[],
  clock: Clock,
  reader?: Pick<StoreReader, 'cluster'>,
): LiveEtcd {
  const settingsOf = (name: string) => clusters().find((cluster) => cluster.name === name)

  /** Returns the result from the first endpoint that succeeds, or the reason why all failed. */
  async function queryAnyEndpoint<T>(
    name: string,
    work: (connection: MemberConnection, settings: ClusterSettings) => Promise<T>,
  ): Promise<{ readonly found: T; readonly problem: null } | { readonly found: null; readonly problem: string }> {
    const settings = settingsOf(name)
    if (settings === undefined || settings.endpoints.length === 0) {
      const problem =
        'This instance has no etcd connection for the cluster. Either no endpoints are configured, or the ' +
        'cluster is recorded through its API server'
      return { found: null, problem }
    }
    let problem = ''
    const snapshot = (await reader?.cluster(name))?.snapshot
    const { endpoints, clusterId } = new Membership(settings.endpoints, snapshot?.document)
    for (const endpoint of endpoints) {
      const connection = connectMember(endpoint, settings, clock)
      try {
        if (clusterId !== null) await verifyClusterId(connection, clusterId)
        return { found: await work(connection, settings), problem: null }
      } catch (error) {
        const code = error instanceof AppError ? error.code : 'INTERNAL'
        // UNSUPPORTED comes from a learner or an old etcd. Keep an earlier member's error, which is more informative.
        if (problem === '' || code !== 'UNSUPPORTED') problem = errorMessage(error).replace(/\.$/, '')
        if (isAuthError(error)) break
      } finally {
        connection.close()
      }
    }
    return { found: null, problem }
  }

  const now = () => timeOf(clock.nowMs())
  return {
    async leases(name, signal) {
      const call = { deadlineMs, limit: leasesLimit, ...(signal && { signal }) }
      const { found, problem } = await queryAnyEndpoint(name, (connection) => surveyLeases(connection, call))
      const items = (found?.leases ?? []).map((lease): EtcdLeasesResponse['items'][number] => ({
        leaseId: String(BigInt.asUintN(64, lease.id)),
        ttlSeconds: lease.ttlSeconds,
        grantedTtlSeconds: lease.grantedTtlSeconds,
        keys: lease.keys.length,
        // etcd returns the keys in a different order each time.
        firstKeys: [...lease.keys].sort(Buffer.compare).slice(0, firstKeys).map(keyFieldsOf),
        holder: null,
      }))
      items.sort((a, b) => a.ttlSeconds - b.ttlSeconds)
      return { at: now(), problem, total: found?.total ?? null, items }
    },
    async users(name, signal) {
      const call = { deadlineMs, ...(signal && { signal }) }
      const { found, problem } = await queryAnyEndpoint(name, (connection, settings) =>
        surveyAccess(connection, settings, call),
      )
      return { at: now(), problem, ...(found ?? { enabled: null, users: [], roles: [] }) }
    },
    async survey(name) {
      const settings = settingsOf(name)
      if (settings === undefined || (settings.endpoints.length === 0 && !settings.kubernetes)) return null
      const document = (await reader?.cluster(name))?.snapshot?.document
      // A survey is outdated as soon as a member fails or returns, or an alarm changes.
      const { members, alarms } = surveyedState.safeParse(document).data ?? {}
      const state = JSON.stringify([members?.map(({ id, healthy }) => [id, healthy]), alarms])
      return await cachedSurvey(settings, { id: name }, state, clock.nowMs(), async () => {
        const { surveyCluster } = await import('../collector/survey/surveyCluster')
        const { endpoints } = new Membership(settings.endpoints, document)
        const signal = AbortSignal.timeout(surveyDeadlineMs)
        const options = { clock, signal, measuresLoad: false, recognize: distributionFacts }
        return await surveyCluster({ ...settings, endpoints }, options)
      })
    },
    async check(input) {
      const settings = input.cluster === undefined ? clusterFromInput(input) : settingsOf(input.cluster)
      if (settings === undefined || (settings.endpoints.length === 0 && !settings.kubernetes && !settings.prometheus)) {
        const message = `This instance has no endpoints configured for ${JSON.stringify(input.cluster)}.`
        throw badRequest('cluster', message)
      }
      const endpoints = await checkEndpoints(settings, clock)
      const working = endpoints.filter(({ steps }) => steps.every(({ outcome }) => outcome !== 'failed'))
      const workingEndpoints = working.map(({ endpoint }) => endpoint)
      const discovered = await otherMembers(workingEndpoints, settings, clock)
      const { checkApiServer } = await import('../collector/apiserver/checkApiServer')
      const apiServer = await checkApiServer(settings, clock)
      const prometheus = await checkPrometheus(settings, clock)
      return { endpoints: [...endpoints, ...apiServer], discovered, ...(prometheus && { prometheus }) }
    },
  }
}

/** The read is serializable, so it also works without a quorum. */
async function verifyClusterId(connection: MemberConnection, clusterId: string): Promise<void> {
  const request = { ...probeOf(connection), serializable: true }
  const { header } = await connection.range(request, { deadlineMs })
  if (header.clusterId !== clusterId) throw foreignCluster(connection.endpoint, header.clusterId, clusterId)
}

function clusterFromInput(input: ConnectionInput): ClusterSettings {
  try {
    return clusterOfEntry(
      { name: 'new', ...entryOfForm(input) },
      { env: {}, subjectOf: fieldOfSetting, origin: 'form' },
    )
  } catch (error) {
    throw error instanceof AppError ? formError(error, 'endpoints') : error
  }
}
