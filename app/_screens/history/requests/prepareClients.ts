import { type ChartSeries, seriesAppearance } from '@/app/_charts/prepareSeries'
import { formatCount } from '@/app/_client/format'
import type { ResponseOf } from '@/lib/contract'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { shortUser } from '@/lib/format/author'

type Client = ResponseOf<'clients'>['items'][number]

export const minuteMs = 60_000
/** Only this many clients are charted, because more segments in a stacked bar are hard to tell apart. */
const maxChartedClients = 6

export const requestLabel = ({
  verb,
  resource,
  everywhere,
}: Pick<Client, 'verb' | 'resource' | 'everywhere'>): string => `${verb} ${resource}${everywhere ? ' everywhere' : ''}`

/**
 * Returns a client's program name. A kube-system service account is shown by its account name instead, because many
 * controllers run in the same program.
 */
const shortClient = ({ user, tool }: Pick<Client, 'user' | 'tool'>) =>
  user.startsWith('system:serviceaccount:kube-system:') || tool === ''
    ? shortUser(user).replace('kube-system/', '')
    : tool

/** Charts the busiest clients. A minute without requests is 0 if the audit log covers it, and null otherwise. */
export function clientSeries(
  clients: readonly Client[],
  { fromMs, toMs }: TimeSpan,
  logged: ResponseOf<'clients'>['span'],
): readonly ChartSeries[] {
  const isLogged = (ms: number) =>
    logged !== null && ms + minuteMs > Date.parse(logged.from) && ms <= Date.parse(logged.to)
  const charted = clients.filter(({ points }) => points.length > 0).slice(0, maxChartedClients)
  return charted.map((client, index) => {
    const counts = new Map(client.points)
    const points: [number, number | null][] = []
    for (let ms = Math.ceil(fromMs / minuteMs) * minuteMs; ms < toMs; ms += minuteMs)
      points.push([ms, counts.get(ms) ?? (isLogged(ms) ? 0 : null)])
    const name = `${shortClient(client)}: ${requestLabel(client)}`
    return { id: `${client.user} ${client.agent} ${name}`, name, points, ...seriesAppearance(index) }
  })
}

/** A client is reported once this many of its watches fail. A few failures can come from users pressing Ctrl+C. */
const minFailedWatches = 10

/** Describes the client whose watches fail most often, or returns "". Each failure costs a new list request. */
export function describeFailingWatches(clients: readonly Client[]): string {
  const [worst] = clients
    .filter(({ verb, failed }) => verb === 'watch' && failed >= minFailedWatches)
    .sort((a, b) => b.failed - a.failed)
  if (worst === undefined) return ''
  const who = worst.tool || shortUser(worst.user)
  return `${formatCount(worst.failed)} times a watch of ${worst.resource} by ${who} was restarted within a minute.`
}

const minFailedRequests = 10
const minFailedShare = 0.9
const isFailing = ({ requests, failed }: Pick<Client, 'requests' | 'failed'>) =>
  failed >= minFailedRequests && failed >= requests * minFailedShare
const isRead = ({ verb }: Client) => verb === 'get' || verb === 'list'

/**
 * Names the client that has the most failed requests among those that fail repeatedly, or returns null. Controllers
 * routinely read objects and kinds that do not exist, so failed reads count only if all requests of that user fail.
 */
export function failingClientHeadline(clients: readonly Client[]): string | null {
  // Watches are reported separately, because a watch counts as failed even if it only ended early.
  const counted = clients.filter(({ verb }) => verb !== 'watch')
  const working = new Set(counted.filter(({ requests, failed }) => failed < requests).map(({ user }) => user))
  const [worst] = counted
    .filter((client) => isFailing(client) && !(isRead(client) && working.has(client.user)))
    .sort((a, b) => b.failed - a.failed)
  if (worst === undefined) return null
  const counts = `${formatCount(worst.failed)} of ${formatCount(worst.requests)}`
  return `${counts} requests by ${shortUser(worst.user)} to ${worst.verb} ${worst.resource} failed in this range`
}

/** Names the client with the most cluster-wide lists, which are costly because each reads the whole resource. */
export function topReaderHeadline(clients: readonly Client[]): string {
  const [reader] = clients
    .filter(({ verb, everywhere, requests, failed }) => verb === 'list' && everywhere && failed < requests)
    .sort((a, b) => b.requests - a.requests)
  if (reader === undefined) return 'No client listed a whole resource in this range'
  const who = reader.tool || shortUser(reader.user)
  return `${who} lists all ${reader.resource} most often: ${formatCount(reader.requests)} times in this range`
}
