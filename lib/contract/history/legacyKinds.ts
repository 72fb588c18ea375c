import { type ChangeMark, changeMarks, type EpochKind, type GapKind, type Holders, type IndexedMark } from './kindIds'

/**
 * Reads the kinds of rows from before storage format 12, which have only their English text. These phrases are what
 * released versions wrote. They must stay as they are when a message is reworded.
 */

export function legacyGapKind(reason: string): GapKind {
  if (reason === 'recorded in an earlier epoch with another scope') return 'earlier-scope'
  if (reason.endsWith('only an object that was both created and deleted in this range can be missing')) return 'minor'
  return reason.includes('first list') ? 'first-list' : 'lost'
}

export function legacyEpochKind(reason: string | null): EpochKind {
  if (reason === null) return 'first'
  if (reason.startsWith('the scope changed')) return 'scope-changed'
  if (reason.startsWith('the demo started over')) return 'demo-reset'
  if (reason.startsWith('recorded from a member')) return 'diverged'
  return reason.startsWith('cluster id changed') ? 'replaced' : 'restored'
}

export function legacyFellTo(reason: string | null): bigint | undefined {
  const [, revision] = /(?:etcd is at revision|revision fell from \d+ to) (\d+)/.exec(reason ?? '') ?? []
  return revision === undefined ? undefined : BigInt(revision)
}

const patterns: Readonly<Partial<Record<ChangeMark, RegExp>>> = {
  'deletion-requested': /deletion requested/,
  'grace-period-shortened': /grace period shortened/,
  'value-removed': /\u2192 (unset|"")|\] removed/,
  'outside-write': /^written outside the apiserver/,
  'holder-changed': /^holder (.*) \u2192 (.*)$/s,
  'number-changed': /^\d+ \u2192 \d+$/,
  'cordon-changed': /unschedulable/,
  uncordoned: /unschedulable true \u2192/,
  'target-port-changed': /targetPort/,
}

/** A search for this text finds all old changes that have the mark, and some others. */
export const legacySearchTexts: Readonly<Record<IndexedMark, string>> = {
  'deletion-requested': 'deletion requested',
  'holder-changed': 'holder ',
  'cordon-changed': 'unschedulable',
  'target-port-changed': 'targetPort',
}

export const legacyMarks = (summary: string | null): ChangeMark[] =>
  changeMarks.filter((mark) => patterns[mark]?.test(summary ?? ''))

export function legacyHolders(summary: string | null): Holders | undefined {
  const found = patterns['holder-changed']?.exec(summary ?? '')
  const holder = (name = '') => (name === '' || name === 'nobody' ? null : name)
  return found ? { from: holder(found[1]), to: holder(found[2]) } : undefined
}
