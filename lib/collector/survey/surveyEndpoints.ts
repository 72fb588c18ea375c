import { memberName, withDisplayNames } from '../../core/cluster/memberName'
import { AppError } from '../../core/errors'
import type { Facts, MemberFacts } from '../../doctor/facts'
import { settingsOfStart } from '../../doctor/settings'
import { type MemberConnection, mayContact, normalUrl, probeOf, withMember } from '../../etcd'
import { distributions } from '../../format/recovery/distributions'
import { clientUrlsAtPeerPort } from '../../format/wrongClientUrls'
import { alarmsOf } from '../members/alarms'
import { scrapedMemberId } from '../members/metrics/memberScrape'
import { hasNotStarted } from '../members/polling/knownMembers'
import { vitalsOf } from '../members/polling/vitals'
import { scrapedClusterFacts, scrapedFacts } from './scrapedFacts'
import { surveyCertificates } from './surveyCertificates'
import { deadlineMs, orNothing, type SurveyContext, unreadEndpoint } from './surveyContext'
import { readCommandLine, surveyHttp } from './surveyHttp'
import { surveyKeyspace } from './surveyKeyspace'

/** Asks each member once for its state, member list, metrics and command line. */

const isDenial = (error: unknown) =>
  error instanceof AppError && (error.code === 'PERMISSION_DENIED' || error.code === 'UNAUTHENTICATED')

export async function surveyEndpoints(context: SurveyContext): Promise<Partial<Facts>> {
  const { settings, clock, note } = context
  const visitAll = async (urls: readonly string[]) =>
    (
      await Promise.all(urls.map((url) => visit(url, context).catch((error) => void note(unreadEndpoint(error)))))
    ).filter((one) => one !== undefined)
  const configured = await visitAll(settings.endpoints)
  const sizeOf = (id: string) => configured.filter(({ clusterId }) => clusterId === id).length
  const clusterId = configured.map((one) => one.clusterId).sort((a, b) => sizeOf(b) - sizeOf(a))[0]
  const own = configured.filter((one) => one.clusterId === clusterId)
  const trusted = own.filter(({ list }) => list !== undefined).sort((a, b) => b.authority - a.authority)[0]
  const listed = trusted?.list?.members ?? []

  const tried = settings.endpoints.map(normalUrl)
  const advertised = listed
    .filter(({ id }) => !own.some(({ memberId }) => memberId === id))
    .flatMap(({ clientUrls }) => clientUrls)
    .filter((url) => mayContact(url, settings.endpoints) && !tried.includes(normalUrl(url)))
  const visits = [...own, ...(await visitAll(advertised)).filter((one) => one.clusterId === clusterId)]

  const reader = visits.find(({ facts }) => !facts.isLearner)
  const keyspace =
    reader && (await orNothing(withMember(reader.url, settings, clock, (one) => surveyKeyspace(one, listed, context))))
  // The check of the URLs reports a peer port that is advertised to clients. It has no metrics.
  const peerPorts = listed.flatMap(clientUrlsAtPeerPort).map(normalUrl)
  const served = visits.filter(({ url }) => !peerPorts.includes(normalUrl(url)))
  const pages = await surveyHttp(served, distributions[keyspace?.distribution ?? 'plain'].httpPort, context)
  const pagesOf = (id: string) => pages.find(({ scrape }) => scrapedMemberId(scrape) === id)
  const scrapeOf = (id: string) => pagesOf(id)?.scrape
  const responding = visits.map(({ memberId: id, url }) => ({
    id,
    name: id,
    clientUrls: [url],
    peerUrls: [],
    isLearner: false,
  }))
  const known = listed.length > 0 ? listed : [...new Map(responding.map((one) => [one.id, one])).values()]
  const ownScrapes = known.flatMap(({ id }) => [scrapeOf(id)].filter((one) => one !== undefined))
  const leader = ownScrapes.map((scrape) => vitalsOf(scrape, 0)).find(({ isLeader }) => isLeader)

  const members = withDisplayNames(known).map((member): MemberFacts => {
    const { id, name, clientUrls, peerUrls, isLearner } = member
    const identity = { id, name: memberName(member), clientUrls, peerUrls, ...(listed.length > 0 && { isLearner }) }
    if (hasNotStarted(member))
      return { ...identity, isUnstarted: true, isHealthy: false, problem: 'was added but has not started' }
    const [seen, scrape] = [visits.find(({ memberId }) => memberId === id), scrapeOf(id)]
    const facts = { ...seen?.facts, ...(scrape && scrapedFacts(scrape)), ...identity }
    const list = visits.find((one) => one.list?.header.memberId === id)?.list?.members
    // That this machine cannot reach a member is no fault of the cluster, so only the leader's view counts.
    if (seen === undefined && scrape === undefined && leader !== undefined && !leader.peers.get(id))
      return { ...identity, isHealthy: false, problem: 'does not respond, and is not connected to the leader' }
    // Behind a load balancer, the command line may be that of another member.
    const args = seen?.args ?? pagesOf(id)?.args
    const isOwnLine = args?.every((word, at) => namedBy(word, args[at + 1], name) === name)
    const start = args && isOwnLine ? settingsOfStart({ args, version: facts.version }) : {}
    const respondedAt = visits.flatMap(({ memberId, url }) => (memberId === id ? url : []))
    return { ...facts, ...start, listed: list, respondedAt }
  })
  const certificates = await surveyCertificates(context, visits, known)
  const alarms = alarmsOf(visits.flatMap(({ errors }) => errors))
  return {
    members: members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })),
    isComplete: listed.length > 0,
    foreign: configured.filter((one) => !own.includes(one)).map(({ url }) => url),
    alarms: alarms.map(({ type }) => type),
    ...(visits.length > 0 && { areAlarmsDenied: visits.every(({ isStatusDenied }) => isStatusDenied) }),
    ...scrapedClusterFacts(ownScrapes, ownScrapes.length === known.filter((one) => !hasNotStarted(one)).length),
    ...certificates,
    ...keyspace,
  }
}

/** Returns the value of `--name` if `word` is that flag, and otherwise `usual`. */
const namedBy = (word: string, next: string | undefined, usual: string) =>
  /^--?name$/.test(word) ? next : (/^--?name=(.*)$/s.exec(word)?.[1] ?? usual)

async function visit(url: string, context: SurveyContext) {
  const { settings, clock, signal } = context
  const call = { deadlineMs, signal }
  return await withMember(url, settings, clock, async (connection) => {
    // Status can need the root role, and then the header of a read identifies the member.
    const status = await connection.status(call).catch((error) => (isDenial(error) ? undefined : Promise.reject(error)))
    const header = status?.header ?? (await readOne(connection, signal)).header
    const [list, args] = await Promise.all([orNothing(connection.memberList(call)), readCommandLine(url, context)])
    const needsCertificate = settingsOfStart({ args: args ?? [], version: undefined }).settings?.['client-cert-auth']
    const hasLeader = status && status.leaderId !== '0'
    const isLeader = status?.leaderId === header.memberId
    const facts: Partial<MemberFacts> = {
      ...(status && { version: status.version, dbSizeBytes: status.dbSizeBytes, isLearner: status.isLearner }),
      dbSizeInUseBytes: status?.dbSizeInUseBytes || undefined,
      isLeader,
      isHealthy: hasLeader,
      problem: hasLeader === false ? 'has no leader' : undefined,
      allowsAnonymous:
        needsCertificate === 'true' && url.startsWith('https:') ? false : await allowsAnonymous(url, context),
    }
    return {
      url,
      clusterId: header.clusterId,
      memberId: header.memberId,
      /** The list of the leader is the most reliable one, and that of a member without a leader the least. */
      authority: Number(isLeader) + Number(hasLeader ?? false),
      // A gRPC proxy lists only itself, with the ID 0.
      list: list?.members.some(({ id }) => id !== '0') ? list : undefined,
      isStatusDenied: status === undefined,
      errors: status?.errors ?? [],
      args,
      facts,
    }
  })
}

/** The read is serializable, so it also works without a quorum. */
const readOne = (connection: MemberConnection, signal: AbortSignal) =>
  connection.range({ ...probeOf(connection), serializable: true }, { deadlineMs, signal })

async function allowsAnonymous(url: string, { settings, clock, signal }: SurveyContext): Promise<boolean | undefined> {
  const anonymous = { ...settings, auth: null, tls: settings.tls && { ...settings.tls, cert: null, key: null } }
  try {
    await withMember(url, anonymous, clock, (connection) => readOne(connection, signal))
    return true
  } catch (error) {
    return isDenial(error) || (error instanceof AppError && error.code === 'TLS') ? false : undefined
  }
}
