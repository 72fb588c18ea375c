import { exactNumber, plural } from '@/app/_client/format'
import type { StatusTone } from '@/app/_ui/StatusMark'
import type { Cluster, VerifyResponse } from '@/lib/contract'
import { gapsWithin } from '@/lib/contract/plain'
import { scopeText } from '@/lib/core/cluster/recordingScope'
import { printKeyName } from '@/lib/core/text/printedKey'
import { prunedHeadNote } from '@/lib/format/pruned'

export interface StatusMessage {
  readonly tone: StatusTone
  readonly sentence: string
}

/** Says whether every revision between the first and the last is stored. It does not check the hash chain. */
export function coverageHeadline(
  cluster: Pick<Cluster, 'coverage' | 'gaps' | 'minorGaps' | 'unreadable' | 'epochs' | 'scope'>,
): StatusMessage {
  if (cluster.coverage.length === 0) return { tone: 'unknown', sentence: 'Nothing recorded yet' }
  const gaps = gapsWithin(cluster).length
  if (gaps === 0 && cluster.unreadable !== undefined)
    return { tone: 'info', sentence: `No gap, but ${plural(cluster.unreadable.length, 'resource')} cannot be recorded` }
  if (gaps === 0 && cluster.minorGaps !== undefined)
    return {
      tone: 'info',
      sentence: `${plural(cluster.minorGaps.length, 'minor gap')}: only short-lived objects can be missing`,
    }
  return gaps === 0
    ? {
        tone: 'ok',
        sentence: `Complete${cluster.scope ? ` for ${scopeText(cluster.scope)}` : ''}: no gap between the first and the last recorded revision`,
      }
    : { tone: 'warn', sentence: `${plural(gaps, 'gap')}, each declared with its reason` }
}

/** Summarizes a verification. Set `hasExpectedHead` if the user entered a saved hash that the chain must contain. */
export function verifyOutcome(result: VerifyResponse, hasExpectedHead: boolean): StatusMessage {
  const { firstBad, chain, audit } = result
  if (firstBad !== null) {
    const where =
      firstBad.toRevision === firstBad.revision
        ? `Revision ${firstBad.revision}`
        : `Between revisions ${firstBad.revision} and ${firstBad.toRevision}`
    const key = printKeyName(firstBad)
    return {
      tone: 'critical',
      sentence: `${where} of epoch ${firstBad.epoch}${key === '' ? '' : `, ${key}`}: ${firstBad.reason}`,
    }
  }
  if (audit !== undefined && audit.firstBad !== null) {
    return { tone: 'critical', sentence: `The audit log was modified, from its page ${audit.firstBad} on` }
  }
  if (hasExpectedHead && chain.holdsHead === false) {
    const cause = chain.headMayBePruned ? prunedHeadNote : 'It was rebuilt after that hash was saved.'
    return {
      tone: 'critical',
      sentence: `The chain is consistent, but does not contain the previous head hash. ${cause}`,
    }
  }
  const checked = `${exactNumber(result.checkedChanges)} changes and ${exactNumber(result.checkedValues)} values`
  const head = hasExpectedHead ? ', and the previous head hash is in the chain' : ''
  return { tone: 'ok', sentence: `The history is intact: ${checked} match the hash chain${head}` }
}

export interface EpochLine {
  readonly epoch: number
  readonly startedAt: string
  /** Why the epoch started, or null for the first epoch. */
  readonly reason: string | null
  /** Both revisions are null while nothing is recorded in the epoch. */
  readonly fromRevision: string | null
  readonly toRevision: string | null
}

/** Returns the first and last recorded revision of each epoch, newest epoch first. Gaps are listed separately. */
export function epochLines({ epochs, coverage }: Pick<Cluster, 'epochs' | 'coverage'>): EpochLine[] {
  return epochs
    .map((own) => {
      const ranges = coverage.filter(({ epoch }) => epoch === own.epoch)
      const from = ranges.map(({ fromRevision }) => fromRevision)
      const to = ranges.map(({ toRevision }) => toRevision)
      return {
        ...own,
        fromRevision: from.length === 0 ? null : from.reduce(minRevision),
        toRevision: to.length === 0 ? null : to.reduce(maxRevision),
      }
    })
    .sort((a, b) => b.epoch - a.epoch)
}

const minRevision = (a: string, b: string): string => (BigInt(a) <= BigInt(b) ? a : b)
const maxRevision = (a: string, b: string): string => (BigInt(a) >= BigInt(b) ? a : b)

export function isHeadHash(text: string): boolean {
  return /^[0-9a-f]{64}$/.test(text)
}
