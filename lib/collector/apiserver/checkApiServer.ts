import { type ApiClient, apiLimits, createApiClient, type PluginContext, type ReadContext } from '../../apiserver'
import { contextTargetOf } from '../../config/clusters/commandContext'
import { type ClusterSettings, sourceOf } from '../../config/settings'
import type { ConnectionResponse } from '../../contract'
import { apiServerSteps } from '../../contract/api/constants'
import { type Clock, systemClock } from '../../core/clock'
import { AppError, errorMessage } from '../../core/errors'
import { unreadableSummary } from '../../format/unreadable'
import { findUnreadable, takeInventory, versionOf } from './apiInventory'
import { restrictionOf } from './watchStorage'

type Checked = ConnectionResponse['endpoints'][number]
type Step = (typeof apiServerSteps)[number]
type Outcome = Pick<Checked['steps'][number], 'outcome' | 'detail'> & { readonly remedy?: string | null }

/** A user is waiting, who wants a quick result but may have to sign in first. */
const limits = { ...apiLimits, responseTimeoutMs: 10_000, credentialMs: 60_000, pluginRetryMs: 0 }
const deadlineMs = 90_000

const remedies: Readonly<Partial<Record<Step, string>>> = {
  tcp: "Check the server's address, and that DNS, firewalls and the API server's list of allowed networks let etcdscope reach it.",
  tls: 'The settings that apply are certificate-authority and tls-server-name.',
}

/** Tests the API server that a cluster is recorded through. Returns an empty list if etcd is the source. */
export async function checkApiServer(
  cluster: ClusterSettings,
  clock: Clock = systemClock,
  terminal?: PluginContext['terminal'],
): Promise<Checked[]> {
  const { kubernetes } = cluster
  if (!kubernetes || sourceOf(cluster) !== 'apiserver') return []
  const client = createApiClient({ settings: kubernetes, clock, limits, terminal })
  // The time that a user takes to sign in does not count towards the deadline.
  const unsigned = await client.signIn().catch((error: unknown) => ({ error, step: 'credentials' }))
  const signal = AbortSignal.timeout(deadlineMs)
  // One real request covers the first four steps, so that they use the same proxy and TLS settings as recording.
  // Every authenticated user may read /api.
  const failure =
    unsigned ??
    (await client.json('/api', {}, signal).then(
      () => null,
      (error: unknown) => ({ error, step: stepOf(error) }),
    ))
  const endpoint = client.server() || (kubernetes.kubeconfig ?? 'The service account')
  const passed = async (detail: string): Promise<Outcome> => ({ outcome: 'passed', detail })
  const checks: Readonly<Record<Step, () => Promise<Outcome>>> = {
    credentials: () => passed(`Read from ${kubernetes.kubeconfig ?? 'the service account of the Pod'}`),
    tcp: () => passed('The API server accepts connections'),
    tls: async () =>
      endpoint.startsWith('https:')
        ? passed('The TLS handshake succeeded')
        : { outcome: 'not-needed', detail: 'The API server does not use TLS' },
    'sign-in': () => passed('The API server accepts the credentials'),
    permission: async () => passed(await describePermissions(cluster, { client, limits, clock, signal })),
    metrics: () => checkMetrics(cluster, client, signal),
    version: async () => {
      const version = await versionOf(client, signal)
      return version === null
        ? { outcome: 'not-needed', detail: 'The API server does not report its version' }
        : passed(`Kubernetes ${version}`)
    },
  }
  const steps: Checked['steps'] = []
  for (const step of apiServerSteps) {
    const failed = (error: unknown): Outcome => ({
      outcome: 'failed',
      detail: errorMessage(error).replace(/\.$/, ''),
      remedy: remedies[step] ?? null,
    })
    let found: Outcome = { outcome: 'not-tried', detail: '' }
    if (failure?.step === step) found = failed(failure.error)
    else if (steps.every(({ outcome }) => outcome !== 'failed')) found = await checks[step]().catch(failed)
    steps.push({ step, remedy: null, ...found })
  }
  return [{ endpoint, steps }]
}

function stepOf(error: unknown): Step {
  const code = error instanceof AppError ? error.code : null
  if (code === 'TLS') return 'tls'
  return code === 'UNAUTHENTICATED' || code === 'PERMISSION_DENIED' ? 'sign-in' : 'tcp'
}

/** Says which resources in the scope can be listed and watched. Throws if none can. */
async function describePermissions(cluster: ClusterSettings, context: ReadContext): Promise<string> {
  const inventory = await takeInventory(cluster, context)
  const unreadable = await findUnreadable(inventory, context, { opensWatches: true })
  const recorded = inventory.served.size - unreadable.length
  const rest = unreadableSummary(unreadable)
  if (recorded === 0) {
    const message = `No resource can be recorded. Grant the list and watch permissions. ${rest ?? ''}`
    throw new AppError('PERMISSION_DENIED', message.trim())
  }
  return `${recorded} of ${inventory.served.size} resources can be listed and watched${rest === null ? '' : `. ${rest}`}`
}

/** This step never fails, because history is recorded without the metrics. */
async function checkMetrics(cluster: ClusterSettings, client: ApiClient, signal: AbortSignal): Promise<Outcome> {
  try {
    const response = await client.open('/metrics', {}, signal, 'text/plain')
    response.destroy()
    return { outcome: 'passed', detail: '/metrics is readable' }
  } catch (error) {
    const { what, remedy } = restrictionOf(error, contextTargetOf(cluster))
    return { outcome: 'not-needed', detail: what, remedy }
  }
}
