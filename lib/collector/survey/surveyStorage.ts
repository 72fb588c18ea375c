import type { ApiClient } from '../../apiserver'
import { storageObjectsMetric } from '../../contract'
import type { Facts } from '../../doctor/facts'
import { loadOf } from '../../doctor/load'
import { parseMetricsText } from '../../etcd'
import { providerQuotaBytes } from '../apiserver/providerQuota'
import { createStorageSampler } from '../apiserver/storageSampler'
import { storageScrape } from '../apiserver/storageScrape'
import type { SurveyContext } from './surveyContext'

/** Reads what the API server's metrics say about the database, the Secrets and the load. */

const loadPeriodMs = 5_000
/** A load balancer can send each scrape to another API server, and only scrapes of the same one can be compared. */
const maxScrapes = 5
const transformations = 'apiserver_storage_transformation_operations_total'
/** The objects are counted only once a minute, so a request that created one is a sign too. */
const signsOfSecrets = [storageObjectsMetric, 'apiserver_resource_objects', 'etcd_requests_total']

export async function surveyStorage(
  client: ApiClient,
  { settings, clock, signal }: SurveyContext,
  measuresLoad: boolean,
): Promise<Partial<Facts>> {
  const sample = createStorageSampler(settings.kubernetes?.etcdQuotaBytes)
  const { gitVersion } = await client.json('/version', {}, signal)
  const providerBytes = (await providerQuotaBytes(client, String(gitVersion), signal)) ?? null
  const text = String(await client.metrics(signal))
  const { storage } = sample(storageScrape(text, clock.nowMs()), providerBytes)
  const facts = { storage: storage ?? undefined, secrets: secretsOf(text) }
  for (let count = 1; measuresLoad && count < maxScrapes; count++) {
    if (count === 1) await clock.sleep(loadPeriodMs, signal)
    const next = await client.metrics(signal).then(String, () => null)
    if (next === null) break
    const { samples } = sample(storageScrape(next, clock.nowMs()), providerBytes)
    const periodMs = Math.max(0, ...samples.map(({ spanMs }) => spanMs))
    if (periodMs > 0)
      return { ...facts, load: loadOf(periodMs, (name) => samples.filter(({ metric }) => metric === name)) }
  }
  return facts
}

/** An API server reads every Secret into its cache when it starts, so its counters cover all of them. */
function secretsOf(text: string): Facts['secrets'] {
  const families = parseMetricsText(text, new Set([transformations, ...signsOfSecrets]))
  const ofSecrets = (...names: string[]) =>
    families
      .flatMap(({ name, series }) => (names.includes(name) ? series : []))
      .filter(({ labels: { resource, type = resource }, value }) => (type ?? 'secrets') === 'secrets' && value > 0)
      .map(({ labels }) => labels)
  const prefixes = ofSecrets(transformations).map(({ transformer_prefix: prefix = '' }) => prefix)
  if (prefixes.includes('identity')) {
    const evidence =
      'The API server has read or written Secrets that were not encrypted. It counts them until it restarts.'
    return { arePlain: true, evidence }
  }
  if (prefixes.some((prefix) => prefix.startsWith('k8s:enc:')))
    return { arePlain: false, evidence: 'Every Secret that the API server has read or written was encrypted.' }
  if (!ofSecrets(...signsOfSecrets).some(({ operation = 'create' }) => operation === 'create')) return undefined
  return { arePlain: true, evidence: 'The API server stores Secrets, but has not encrypted or decrypted any.' }
}
