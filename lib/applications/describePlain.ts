import type { ChangeOp, Significance } from '../contract'
import { createBoundedCache } from '../core/boundedCache'
import { leaseChangeOf, leaseSummary } from '../core/cluster/leaseChange'
import { bufferOf } from '../kubernetes/decode/decodeObject'
import { plainResourceOfText } from '../kubernetes/decode/parseKey'
import { type ChangeToDescribe, type Described, opOf, rewrittenSummary } from '../kubernetes/describe/described'
import type { Difference } from '../kubernetes/describe/differences'
import { truncateSummary } from '../kubernetes/describe/objectSummary'
import { BusyKeys } from './busyKeys'
import { type PlainUpdate, parseJson, plainCreateSummary, plainUpdate } from './plainSummary'
import type { KeyRule, Profile } from './profile'
import { claimantOf, objectName, type Recognized, recognize, resourceOf } from './recognize'

type Classification = Pick<Described, 'significance' | 'summary' | 'marks'>

interface RedactedValue extends Described {
  readonly isEmpty: boolean
}

/** Stands for a redacted value. Only having a value distinguishes a candidate in an election from a lock. */
const anyValue = Uint8Array.of(0)

const significances = { configuration: 'spec', event: 'metadata', status: 'status', heartbeat: 'heartbeat' } as const

/** The summary phrases for creating and for deleting a key with each role. */
const verbs = {
  leader: ['became the leader', 'is no longer the leader'],
  candidate: ['joined the election', 'left the election'],
  lock: ['requested the lock', 'released the lock or stopped waiting'],
  instance: ['registered', 'is no longer registered'],
} as const

export const busyNote = '; further changes count as heartbeats while these keys are busy'

export const typeOf = ({ type, role }: KeyRule) => type ?? (role === undefined ? 'configuration' : 'event')

/** Describes changes of keys that are not Kubernetes objects. */
export class PlainDescriber {
  readonly #profiles: readonly Profile[]
  readonly #busy = new BusyKeys()
  /** The latest deletions of each leader key. Several are kept, because an earlier change can be described again. */
  readonly #releases = createBoundedCache<string, { revision: bigint; holder: string }[]>(4 * 1024 * 1024)

  constructor(profiles: readonly Profile[]) {
    this.#profiles = profiles
  }

  /** If the value is redacted, `redacted` is its description, and the value must not be read. */
  describe(change: ChangeToDescribe, key: string, redacted: RedactedValue | null): Described {
    const op = opOf(change)
    const leaseId = op === 'delete' ? (change.previousLeaseId ?? 0n) : change.leaseId
    const values = redacted
      ? []
      : [op === 'delete' ? null : change.value, change.previous].filter((one) => one !== null)
    const found = recognize(this.#profiles, { key, leaseId, values: redacted?.isEmpty === false ? [anyValue] : values })
    const resource = found && resourceOf(found.profile, found.rule)
    const value = values[0] ?? null
    const holder = found?.rule.role === undefined ? null : claimantOf(found, value, leaseId)
    const { significance, summary, marks } =
      op !== 'update'
        ? this.#createdOrDeleted({ change, op, key, found, holder, isLeased: leaseId !== 0n, redacted })
        : redacted
          ? redactedUpdate(redacted, found, leaseId !== 0n)
          : describeUpdate(change.previous, change.value, found, leaseId)
    return {
      op,
      resource: resource ?? plainResourceOfText(key),
      namespace: null,
      name: found && resource !== null ? objectName(found, value) : null,
      manager: null,
      significance,
      summary,
      marks: marks ?? redacted?.marks,
      value: op === 'delete' || redacted ? null : change.value,
      fingerprint: redacted?.fingerprint ?? null,
      written: redacted?.written ?? null,
    }
  }

  /** Makes a write that adds or removes a lease an edit, whatever its value says. Only constant switching is quiet. */
  withLeaseChange(change: ChangeToDescribe, key: string, described: Described): Described {
    const lease = change.op === 'put' ? leaseChangeOf(change.previousLeaseId, change.leaseId) : null
    if (lease === null) return described
    const isSame = described.significance === 'none'
    const summary = truncateSummary(
      leaseSummary(lease, isSame ? null : (described.summary?.replace(busyNote, '') ?? null)),
    )
    const activity = this.#busy.recordAlone(key, change.observedMs ?? null)
    return {
      ...described,
      significance: activity === 'busy' ? 'heartbeat' : 'spec',
      summary: activity === 'starts' ? `${summary}${busyNote}` : summary,
      // A counter is data, and this write is not.
      marks: described.marks?.filter((mark) => mark !== 'number-changed'),
    }
  }

  #createdOrDeleted(event: {
    change: ChangeToDescribe
    op: ChangeOp
    key: string
    found: Recognized | null
    holder: string | null
    isLeased: boolean
    redacted: Described | null
  }): Classification {
    const { change, op, key, found, holder, redacted } = event
    const role = found?.rule.role
    // A watch reports a lease expiry as an ordinary deletion, so the summary names both possibilities. Only the
    // incident engine can distinguish them, by etcd's counters.
    const removal = event.isLeased ? 'deleted, or its lease ended' : 'deleted'
    const summary =
      role !== undefined
        ? `${holder} ${verbs[role][op === 'create' ? 0 : 1]}`
        : (redacted?.summary ??
          (op === 'delete' ? removal : (ruleSummary(found, change.value) ?? plainCreateSummary(change.value))))
    if (role === 'leader')
      return { significance: 'metadata', summary: this.#handover(change, key, holder ?? '') ?? summary }
    const type = found === null ? 'configuration' : typeOf(found.rule)
    if (role === undefined && (!event.isLeased || type !== 'configuration'))
      return { significance: significances[type], summary }
    const activity = this.#busy.record(key.replace(/[^/]*$/, ''), change.observedMs ?? null)
    if (activity === 'starts')
      return {
        significance: 'metadata',
        summary: `${summary}${busyNote}`,
      }
    return { significance: activity === 'busy' ? 'heartbeat' : 'metadata', summary }
  }

  /** Records which holder released a leader key, and names both holders when the key is acquired again. */
  #handover({ op, position }: ChangeToDescribe, key: string, holder: string): string | null {
    if (position === undefined) {
      // The change is not from a watch, as after a gap. Other holders may have been missed, so forget the known ones.
      this.#releases.delete(key)
      return null
    }
    const revision = (BigInt(position.epoch) << 64n) + position.revision
    const releases = this.#releases.get(key) ?? []
    if (op === 'delete') {
      const kept = [...releases.filter((one) => one.revision !== revision).slice(-63), { revision, holder }]
      this.#releases.set(
        key,
        kept.sort((a, b) => Number(a.revision - b.revision)),
        key.length + 128 * kept.length,
      )
      return null
    }
    const from = releases.findLast((one) => one.revision < revision && one.revision >> 64n === revision >> 64n)?.holder
    return from === undefined
      ? null
      : from === holder
        ? `${holder} became the leader again`
        : `leader ${from} → ${holder}`
  }
}

function ruleSummary(found: Recognized | null, value: Uint8Array): string | null {
  const summary = found?.rule.summaryOf?.(parseJson(value)) ?? null
  return summary && truncateSummary(summary)
}

/** Describes an update of a plain key. `before` and `after` can also be several writes apart. */
export function describeUpdate(
  before: Uint8Array | null,
  after: Uint8Array,
  found: Recognized | null,
  leaseId: bigint,
): Classification & { readonly summary: string } {
  if (before !== null && bufferOf(before).equals(after)) return { significance: 'none', summary: rewrittenSummary }
  const update = plainUpdate(before, after, found?.rule.noise)
  const significance = significanceOf(update, found?.rule, leaseId !== 0n)
  const { marks } = update
  if (significance === 'none') return { significance, marks, summary: `saved without a change: ${update.summary}` }
  const isHandover = found?.rule.role === 'leader' && before !== null
  const [from, to] = isHandover ? [before, after].map((value) => claimantOf(found, value, leaseId)) : []
  if (from !== to) return { significance: 'metadata', summary: `leader ${from} → ${to}` }
  return { significance, marks, summary: ruleSummary(found, after) ?? update.summary }
}

function significanceOf(
  { differences, isNoise }: PlainUpdate,
  rule: KeyRule | undefined,
  isLeased: boolean,
): Significance {
  const type = rule === undefined ? (isLeased ? 'event' : 'configuration') : typeOf(rule)
  if (isNoise) return type === 'configuration' ? 'none' : 'heartbeat'
  if (differences?.some(({ path }) => rule?.notable?.includes(path.join('.')))) return 'metadata'
  // Without a declared type, an update of a leased key that changes only counters or timestamps is a heartbeat.
  const isRenewal = isLeased && type === 'event' && rule?.type === undefined && (differences?.every(isProgress) ?? true)
  return isRenewal ? 'heartbeat' : significances[type]
}

const counterOrTime = /^[\d\s:.,/TZ+-]+$|\d\d:\d\d:\d\d/
const addressOrVersion = /\d\.\d+\.\d|::|^\[?([\da-f]{1,4}:){7}|^:\d+$/i

const isProgress = ({ path, before, after }: Difference) =>
  !/port$/i.test(String(path.at(-1))) &&
  [before, after].map(String).every((value) => counterOrTime.test(value) && !addressOrVersion.test(value))

function redactedUpdate(
  { significance, summary }: Described,
  found: Recognized | null,
  isLeased: boolean,
): Classification {
  if (significance === 'none') return { significance, summary }
  const type = found?.rule.type ?? (isLeased ? 'heartbeat' : 'configuration')
  return { significance: type === 'configuration' ? significance : significances[type], summary }
}
