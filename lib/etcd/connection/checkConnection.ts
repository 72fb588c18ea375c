import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { settingNames } from '../../config/clusters/settingNames'
import type { ClusterSettings } from '../../config/settings'
import { connectionSteps } from '../../contract/api/constants'
import { type Clock, systemClock } from '../../core/clock'
import { AppError, errorMessage } from '../../core/errors'
import { probeDeadlineMs } from '../limits'
import { linearizableRead } from '../reads/linearizableRead'
import { type Endpoint, parseEndpoint } from './endpoint'
import { codeOf, connectFailure, securityFailure } from './failureProbe'
import { connectMember, type MemberConnection, withMember } from './memberConnection'
import { deniedReadAdvice, deniedReadText } from './permissionAdvice'
import { readablePrefixes } from './readablePrefixes'

type ConnectionStep = (typeof connectionSteps)[number]

interface CheckedStep {
  readonly step: ConnectionStep
  /** `not-tried` means that an earlier step failed. */
  readonly outcome: 'passed' | 'failed' | 'not-needed' | 'not-tried'
  readonly detail: string
  /** How to fix a failure. Null if the detail already explains it, or no remedy is known. */
  readonly remedy: string | null
  /** The prefixes that the user may read, if those that were asked for are not readable. */
  readonly readablePrefixes?: string[]
}

type Outcome = Pick<CheckedStep, 'outcome' | 'detail' | 'readablePrefixes'> & { readonly remedy?: string | null }

/** Remedies for network and TLS failures, matched against the error code and message. */
const remediesFor = ({ origin, tls }: ClusterSettings): [RegExp, string][] => [
  [
    /ENOTFOUND|EAI_AGAIN/,
    'Check the spelling of the host name and the DNS configuration of the machine that runs etcdscope.',
  ],
  [/ECONNREFUSED/, 'Check that etcd is running and that --listen-client-urls includes this address and port.'],
  [
    /ETIMEDOUT|EHOSTUNREACH|ENETUNREACH/,
    'Check that firewalls and network policies allow connections from etcdscope to the etcd client port.',
  ],
  [
    /SELF_SIGNED|UNABLE_TO|DEPTH_ZERO|CERT_SIGNATURE/,
    `${tls?.ca ? 'Use' : `Set ${settingNames(origin, 'caFile')} to`} the CA that signed the server certificate. With kubeadm, use /etc/kubernetes/pki/etcd/ca.crt.`,
  ],
  [
    /ALTNAME/,
    'Use a host name or IP address listed in the certificate, or reissue the certificate to include this one.',
  ],
  [/CERT_HAS_EXPIRED/, 'Renew the server certificate. With kubeadm, run: kubeadm certs renew etcd-server'],
  [
    /ALERT|HANDSHAKE|CERTIFICATE_REQUIRED|ECONNRESET/i,
    'With kubeadm, use /etc/kubernetes/pki/etcd/healthcheck-client.crt and .key.',
  ],
]

/** Checks every configured endpoint, and that all of them belong to the same cluster. Writes nothing. */
export function checkEndpoints(
  settings: ClusterSettings,
  clock: Clock = systemClock,
): Promise<{ endpoint: string; steps: CheckedStep[] }[]> {
  const readId = (url: string) =>
    withMember(url, settings, clock, linearizableRead).then(
      ({ clusterId }) => clusterId,
      () => null,
    )
  let clusterIds: Promise<(string | null)[]> | undefined
  return Promise.all(
    settings.endpoints.map(async (endpoint, index) => ({
      endpoint,
      steps: await checkEndpoint(endpoint, settings, clock, async () => {
        clusterIds ??= Promise.all(settings.endpoints.map(readId))
        return compareClusterIds(await clusterIds, index)
      }),
    })),
  )
}

/** Returns one advertised URL for each member that responds at none of these endpoints. The URLs are not contacted. */
export async function otherMembers(
  endpoints: readonly string[],
  settings: ClusterSettings,
  clock: Clock,
): Promise<string[]> {
  const responses = await Promise.all(
    endpoints.map((url) => withMember(url, settings, clock, (member) => member.memberList()).catch(() => null)),
  )
  const lists = responses.filter((response) => response !== null)
  return (lists[0]?.members ?? [])
    .filter(({ id }) => !lists.some(({ header }) => header.memberId === id))
    .flatMap(({ clientUrls }) => clientUrls.slice(0, 1))
    .filter((url) => !settings.endpoints.includes(url))
}

/** Returns the member list of the first endpoint that provides one, or an empty list. */
export async function listMembers(settings: ClusterSettings, clock: Clock = systemClock) {
  const lists = settings.endpoints.map((url) => withMember(url, settings, clock, (member) => member.memberList()))
  return (await Promise.any(lists).catch(() => null))?.members ?? []
}

/** Fails an endpoint unless its cluster ID is the most common one. In a tie, the endpoints of both clusters fail. */
function compareClusterIds(ids: readonly (string | null)[], index: number): Outcome {
  const own = ids[index]
  if (own == null) return { outcome: 'failed', detail: 'The cluster ID could not be read' }
  const count = (id: string) => ids.filter((other) => other === id).length
  const rival = ids.find((id) => id !== null && id !== own && count(id) >= count(own))
  if (rival === undefined) return { outcome: 'passed', detail: `Cluster ID ${own}` }
  return {
    outcome: 'failed',
    detail: `This endpoint belongs to etcd cluster ${own}, but other endpoints belong to cluster ${rival}`,
    remedy: 'Check the endpoint list. If a member lost its data, stop it, remove it from the cluster and add it again.',
  }
}

/** Runs the steps in order, and stops at the first failure. */
async function checkEndpoint(
  endpointUrl: string,
  settings: ClusterSettings,
  clock: Clock,
  checkCluster: () => Promise<Outcome>,
): Promise<CheckedStep[]> {
  const endpoint = parseEndpoint(endpointUrl)
  const connection = connectMember(endpointUrl, settings, clock)
  const checks: Readonly<Record<ConnectionStep, () => Promise<Outcome>>> = {
    name: () => checkName(endpoint, settings, clock),
    tcp: async () =>
      outcomeOf(await connectFailure(endpoint, clock), `${endpoint.authority} accepts connections`, settings),
    tls: () => checkTls(endpoint, settings, clock),
    'sign-in': () => checkSignIn(connection, settings),
    permission: () => checkPermission(endpoint, connection, settings),
    cluster: checkCluster,
    version: () => checkVersion(connection, settings),
  }
  const checked: CheckedStep[] = []
  try {
    for (const step of connectionSteps) {
      const isTried = checked.every(({ outcome }) => outcome !== 'failed')
      const found: Outcome = isTried ? await checks[step]() : { outcome: 'not-tried', detail: '' }
      checked.push({ step, ...found, remedy: found.remedy ?? null })
    }
  } finally {
    connection.close()
  }
  return checked
}

async function checkName({ host }: Endpoint, settings: ClusterSettings, clock: Clock): Promise<Outcome> {
  if (isIP(host) !== 0) return { outcome: 'not-needed', detail: `${host} is an IP address` }
  const finished = new AbortController()
  try {
    const slow = clock.sleep(probeDeadlineMs, finished.signal).then(() => {
      throw Object.assign(new Error('DNS lookup timed out'), { code: 'EAI_AGAIN' })
    })
    const found = await Promise.race([lookup(host, { all: true }), slow])
    return { outcome: 'passed', detail: `${host} resolves to ${found.map(({ address }) => address).join(', ')}` }
  } catch (error) {
    return failed(new AppError('UNREACHABLE', `The host name ${host} cannot be resolved.`, { cause: error }), settings)
  } finally {
    finished.abort()
  }
}

async function checkTls(endpoint: Endpoint, settings: ClusterSettings, clock: Clock): Promise<Outcome> {
  const { tls } = settings
  const failure = await securityFailure(endpoint, settings, clock)
  if (failure === null && !endpoint.secure) return { outcome: 'not-needed', detail: 'The endpoint does not use TLS' }
  const verified = tls?.insecureSkipVerify === true ? 'is not verified (verification is disabled)' : 'is valid'
  const accepted = tls?.cert ? ', and the client certificate was accepted' : ''
  return outcomeOf(failure, `The server certificate ${verified}${accepted}`, settings)
}

const readRanges = (connection: MemberConnection) =>
  Promise.all(connection.ranges.map((range) => connection.range({ ...range, limit: 1n, keysOnly: true })))

async function checkSignIn(connection: MemberConnection, settings: ClusterSettings): Promise<Outcome> {
  const { auth } = settings
  const failure = await failureOf(readRanges(connection))
  if (failure !== null && failure.code !== 'PERMISSION_DENIED') return failed(failure, settings)
  return auth === null
    ? { outcome: 'not-needed', detail: 'No password is required' }
    : { outcome: 'passed', detail: `Authenticated as ${auth.user}` }
}

async function checkPermission(
  endpoint: Endpoint,
  connection: MemberConnection,
  settings: ClusterSettings,
): Promise<Outcome> {
  const { scope, auth } = settings
  const keys = scope?.include.length ? `The keys under ${scope.include.join(', ')}` : 'All keys'
  const failure = await failureOf(readRanges(connection))
  if (failure?.code !== 'PERMISSION_DENIED') return outcomeOf(failure, `${keys} are readable`, settings)
  const readable = auth === null ? [] : await readablePrefixes(connection, auth.user)
  return {
    outcome: 'failed',
    detail: deniedReadText(endpoint, settings),
    remedy: deniedReadAdvice(endpoint, settings, readable),
    ...(readable.length > 0 && { readablePrefixes: readable }),
  }
}

async function checkVersion(connection: MemberConnection, settings: ClusterSettings): Promise<Outcome> {
  try {
    const { version } = await connection.status()
    return { outcome: 'passed', detail: `etcd ${version}` }
  } catch (error) {
    // Some etcd versions require the root role for Status. Recording works without it.
    if (error instanceof AppError && error.code === 'PERMISSION_DENIED') {
      return { outcome: 'not-needed', detail: 'Reading the version requires the root role' }
    }
    return failed(error, settings)
  }
}

async function failureOf(call: Promise<unknown>): Promise<AppError | null> {
  try {
    await call
    return null
  } catch (error) {
    if (error instanceof AppError) return error
    throw error
  }
}

const outcomeOf = (failure: AppError | null, passed: string, settings: ClusterSettings): Outcome =>
  failure === null ? { outcome: 'passed', detail: passed } : failed(failure, settings)

function failed(error: unknown, settings: ClusterSettings): Outcome {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : null
  const causeText = cause === null ? '' : `${codeOf(cause)} ${cause.message}`
  const remedy = remediesFor(settings).find(([pattern]) => pattern.test(causeText))?.[1] ?? null
  return { outcome: 'failed', detail: errorMessage(error).replace(/\.$/, ''), remedy }
}
