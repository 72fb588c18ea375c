import { sizeText } from '../../kubernetes/describe/sizeText'
import { isPlaceholder } from '../../kubernetes/redact/placeholder'
import {
  type ApplicationKeys,
  type Check,
  fieldOf,
  type KeyVersion,
  type Takeover,
  type TakeoverExplanation,
} from '../profile'

/** Patroni's defaults. */
const defaults = { ttl: 30, maximum_lag_on_failover: 1_048_576, synchronous_node_count: 1 }
/** The assumed maximum clock skew between Patroni's hosts and etcdscope. */
const maxClockSkewMs = 5_000

const setting = (config: KeyVersion | null, name: keyof typeof defaults) =>
  Number(fieldOf(config?.json, name) ?? defaults[name])
const isOn = (value: unknown) => /^(true|on|yes|1|quorum)$/i.test(String(value))
const isRunning = ({ json }: KeyVersion) => fieldOf(json, 'state') === 'running'
const hasPrimaryRole = (member: KeyVersion | null) =>
  /^(master|primary|standby_leader)$/.test(String(fieldOf(member?.json, 'role')))
const isPrimary = (member: KeyVersion) => isRunning(member) && hasPrimaryRole(member)
const isRedacted = (version: KeyVersion | null, ...fields: string[]) =>
  version?.isDeleted === false &&
  (version.text === null || fields.some((field) => isPlaceholder(fieldOf(version.json, field))))
const nameOf = ({ key }: KeyVersion) => key.slice('members/'.length)

/** A redacted leader key names no member, but it shares its lease with that member's key. */
async function memberHolding(keys: ApplicationKeys, revision: bigint, name: string | null): Promise<string | null> {
  const leader = await keys.at('leader', revision)
  if (name === null || !isRedacted(leader)) return name
  const member = (await keys.under('members/', revision)).find(({ leaseId }) => leaseId === leader?.leaseId)
  return member === undefined || member.leaseId === 0n ? null : nameOf(member)
}

/**
 * Classifies a leader change. Patroni clears the `failover` key only after the change, so a failover request is still
 * readable at that revision.
 */
export async function explainPromotion(takeover: Takeover, keys: ApplicationKeys): Promise<TakeoverExplanation> {
  const { revision, released } = takeover
  const from = await memberHolding(keys, (released?.revision ?? revision) - 1n, takeover.from)
  const to = await memberHolding(keys, revision, takeover.to)
  const [request, previous, config, versions, histories] = await Promise.all([
    keys.at('failover', revision),
    keys.at(`members/${from}`, released?.revision ?? revision),
    keys.at('config', revision),
    keys.after(`members/${to}`, revision),
    keys.after('history', revision),
  ])
  const [leader, member, scheduled] = ['leader', 'member', 'scheduled_at'].map((name) => fieldOf(request?.json, name))
  const [history] = histories
  const ready = versions.find(isPrimary)
  const [later] = await keys.after('leader', revision).then((all) => all.filter(({ isDeleted }) => isDeleted))
  const isInSameTerm = (version: KeyVersion | undefined) =>
    version !== undefined && version.revision < (later?.revision ?? version.revision + 1n)
  const row: unknown = isInSameTerm(history) && Array.isArray(history?.json) ? history.json.at(-1) : null
  const promotion = Array.isArray(row) && (row[4] ?? to) === to ? row : null
  const atMs = Date.parse(String(promotion?.[3])) || undefined

  // The leader key and the member key share one lease, so its expiry deletes them in one revision.
  const hasExpired = previous?.isDeleted === true && previous.revision === released?.revision
  const isDue = !scheduled || Date.parse(String(scheduled)) <= (atMs ?? takeover.atMs) + maxClockSkewMs
  const isRequested = Boolean(leader || member) && isDue && (leader || from) === from && (member || to) === to
  const stoppedMs = hasExpired
    ? released.atMs - setting(config, 'ttl') * 1000
    : isRequested && !scheduled
      ? request?.atMs
      : undefined
  const isTimed =
    isInSameTerm(ready) && !takeover.isEstimated && released?.isEstimated === false && config?.text != null
  const unavailableAtMostMs = isTimed && ready && stoppedMs !== undefined ? ready.atMs - stoppedMs : null
  const explained = (classification: TakeoverExplanation['classification'], cause: string | null) => {
    const detail = [cause, promotion && `Timeline ${Number(promotion[0]) + 1} started.`].filter(Boolean).join(' ')
    return { classification, detail: detail || null, unavailableAtMostMs, atMs }
  }

  if (takeover.from === null) return explained('first', null)
  const lost = hasExpired ? `The lease of ${takeover.from} expired.` : `${takeover.from} gave up the leader key.`
  if (from !== null && from === to) return explained('reacquired', lost)
  if (hasExpired) return explained('failover', lost)
  if (isRequested) return explained('switchover', `A ${leader ? 'switchover' : 'manual failover'} was requested.`)
  // The failover request may have been lost in a gap in history, or hidden by a redaction rule.
  const mayBeRequested = Boolean(leader || member) && isDue && (from === null || to === null)
  const isUnknown = released === null || mayBeRequested || isRedacted(request, 'leader', 'member')
  return isUnknown ? explained('unknown', null) : explained('failover', `${lost} Nobody requested that.`)
}

/**
 * Finds primaries that were demoted and promoted again, which shows only in the member's role. A primary that cannot
 * reach etcd demotes itself, but its leader key can survive, because etcd extends all leases when it returns.
 */
export async function findRepromotions(
  keys: ApplicationKeys,
  fromRevision: bigint,
  toRevision: bigint,
): Promise<(Takeover & TakeoverExplanation)[]> {
  const found: (Takeover & TakeoverExplanation)[] = []
  for (const promoted of (await keys.events('members/', fromRevision, toRevision)).filter(hasPrimaryRole)) {
    const { key, revision, atMs, isEstimated } = promoted
    const name = nameOf(promoted)
    const leader = await keys.at('leader', revision)
    if (leader?.text !== name) continue
    const sinceTaken = await keys.events(key, leader.createRevision, revision - 1n)
    const earlier = await Promise.all(
      sinceTaken.filter((one) => one.key === key).map((one) => keys.at(key, one.revision - 1n)),
    )
    // A standby leader that becomes a primary was never demoted.
    if (!earlier.some(hasPrimaryRole) || hasPrimaryRole(await keys.at(key, revision - 1n))) continue
    found.push({
      revision,
      atMs,
      isEstimated,
      from: name,
      to: name,
      released: null,
      unavailableAtMostMs: null,
      classification: 'reacquired',
      detail: `${name} was demoted and promoted again while it kept the leader key.`,
    })
  }
  return found
}

/**
 * Describes a missing primary, with a warning in failsafe mode. In that mode, a primary that loses etcd keeps running
 * while it can reach all replicas. Its keys expire, but the replicas hold no election. Promoting a replica by hand
 * would then leave two primaries.
 */
async function missingPrimaryText(
  keys: ApplicationKeys,
  config: KeyVersion | null,
  leader: KeyVersion | null,
  members: readonly KeyVersion[],
): Promise<string> {
  const isModeUnknown = isRedacted(config, 'failsafe_mode')
  if (!isModeUnknown && !isOn(fieldOf(config?.json, 'failsafe_mode'))) return 'none'
  const last = leader?.isDeleted ? (await keys.at('leader', leader.revision - 1n))?.text : null
  // If the last leader's member key still exists, that member can still reach etcd.
  if (members.some((member) => nameOf(member) === last)) return 'none'
  return `none in etcd, but failsafe mode ${isModeUnknown ? 'may be' : 'is'} on: ${last ?? 'the primary'} has lost etcd and may still be running, so check it before any promotion`
}

export async function assessPatroni(keys: ApplicationKeys, revision: bigint): Promise<Check[]> {
  const at = (key: string) => keys.at(key, revision)
  const [members, leader, config, sync, status] = await Promise.all([
    keys.under('members/', revision),
    at('leader'),
    at('config'),
    at('sync'),
    at('status'),
  ])
  // `patronictl remove` has deleted the cluster.
  if (members.length === 0 && config?.isDeleted !== false) return []
  const check = (title: string, desired: string, actual: string, isMet: boolean | null): Check => ({
    title,
    desired,
    actual,
    state: isMet === null ? 'unknown' : isMet ? 'met' : 'unmet',
  })
  const hidesMembers = members.some((member) => member.json === undefined || isRedacted(member, 'state', 'role'))
  const hasLeader = leader?.isDeleted === false

  const primary = isRedacted(leader)
    ? (members.find(isPrimary) ?? members.find(hasPrimaryRole))
    : members.find((member) => nameOf(member) === leader?.text)
  const stopped = members.filter((member) => !isRunning(member))
  const pending = members.filter(({ json }) => fieldOf(json, 'pending_restart') === true).map(nameOf)
  const stateOf = (member: KeyVersion) => `${nameOf(member)} is ${fieldOf(member.json, 'state')}`
  // A demoted member can keep the leader key.
  const isDemoted = primary !== undefined && isRunning(primary) && !hasPrimaryRole(primary)
  const primaryText =
    primary === undefined
      ? await missingPrimaryText(keys, config, leader, members)
      : stateOf(primary) + (isDemoted ? ', but not as the primary' : '')
  const membersText = stopped.map(stateOf).join(', ') || `${members.length} running`
  const checks: Check[] = [
    hidesMembers && hasLeader
      ? check('Primary', 'one, running', 'redacted', null)
      : check('Primary', 'one, running', primaryText, primary !== undefined && isPrimary(primary)),
    hidesMembers
      ? check('Members', 'all running', 'redacted', null)
      : {
          ...check('Members', 'all running', membersText, stopped.length === 0 && members.length > 0),
          isOfLiveInstances: true,
        },
  ]
  if (members.some(({ json }) => json === undefined)) return checks
  checks.push(
    pending.length === 0 && members.some((member) => isRedacted(member, 'pending_restart'))
      ? check('Pending restart', 'none', 'redacted', null)
      : check('Pending restart', 'none', pending.join(', ') || 'none', pending.length === 0),
  )
  if (config?.isDeleted || isRedacted(config, 'synchronous_mode'))
    checks.push(check('Synchronous replicas', 'unknown', 'unknown', null))
  if (config?.json === undefined) return checks

  // A standby cluster ignores `synchronous_mode`.
  const isStandby = ['host', 'port', 'restore_command'].some((name) => fieldOf(config.json, `standby_cluster.${name}`))
  if (isOn(fieldOf(config.json, 'synchronous_mode')) && !isStandby) {
    const wanted = setting(config, 'synchronous_node_count')
    const names = String(fieldOf(sync?.json, 'sync_standby') ?? '')
      .split(',')
      .filter((name) => name !== '' && name !== '*')
    const actual = names.length === 0 ? '0' : `${names.length}: ${names.join(', ')}`
    checks.push(
      Number.isNaN(wanted) || isRedacted(sync, 'sync_standby') || isRedacted(config, 'standby_cluster')
        ? check('Synchronous replicas', Number.isNaN(wanted) ? 'unknown' : String(wanted), 'redacted', null)
        : check('Synchronous replicas', String(wanted), actual, names.length >= wanted),
    )
  }
  const positionOf = (member: KeyVersion | undefined) => Number(fieldOf(member?.json, 'xlog_location'))
  const position = Math.max(positionOf(primary) || 0, Number(fieldOf(status?.json, 'optime')) || 0)
  const lags = members
    .filter((member) => member !== primary)
    .map((member) => ({ member, bytes: Math.max(0, position - positionOf(member)) }))
  const [worst] = lags.filter(({ bytes }) => !Number.isNaN(bytes)).sort((a, b) => b.bytes - a.bytes)
  if (primary !== undefined && lags.length > 0) {
    const limit = setting(config, 'maximum_lag_on_failover')
    const isOver = worst !== undefined && worst.bytes > limit
    const isKnown = position > 0 && !Number.isNaN(limit) && (isOver || lags.every(({ bytes }) => !Number.isNaN(bytes)))
    const actual = isKnown && worst ? `${sizeText(worst.bytes)} on ${nameOf(worst.member)}` : 'unknown'
    checks.push({
      ...check(
        'Replication lag',
        Number.isNaN(limit) ? 'unknown' : `at most ${sizeText(limit)}`,
        actual,
        isKnown ? !isOver : null,
      ),
      isVolatile: true,
    })
  }
  if (isOn(fieldOf(config.json, 'pause')))
    checks.push({ title: 'Automatic failover', desired: 'on', actual: 'paused', state: 'paused' })
  return checks
}
