import type { Input } from '@/app/_client/api'
import { emptyTimeField, type TimeField, timeFieldOf } from '@/app/_client/timeField'
import type { Alert, LabelMatcher, Silence, WeeklyPeriod } from '@/lib/contract'
import { hiddenRuleName } from '@/lib/contract/plain'
import { dayMs } from '@/lib/core/time/lengths'

export const silenceDurations = ['1h', '4h', '1d', '1w'] as const
export type SilenceDuration = (typeof silenceDurations)[number]

export interface SilenceDraft {
  readonly matchers: readonly LabelMatcher[]
  readonly author: string
  readonly reason: string
  /** Empty means now. */
  readonly starts: TimeField
  readonly lasts: SilenceDuration | 'until'
  readonly until: TimeField
  readonly schedule?: readonly WeeklyPeriod[] | undefined
}

/** Creates a draft that matches the given labels, except for empty ones. */
export function newSilence(labels: Readonly<Record<string, string>>): SilenceDraft {
  const named = Object.entries(labels).filter(([, value]) => value !== '')
  return {
    matchers: named.map(([name, value]) => ({ name, op: '=', value })),
    author: '',
    reason: '',
    starts: emptyTimeField,
    lasts: '1h',
    until: emptyTimeField,
  }
}

/**
 * Returns the labels for a silence of `count` alerts of one rule. Those of a single alert name its subject, and omit what
 * differs the next time: the revision of a change, and the ID of a member, unless only that tells it from another.
 */
export function labelsToSilence(
  { rule, cluster, labels, annotations }: Pick<Alert, 'rule' | 'cluster' | 'labels' | 'annotations'>,
  count: number,
): Record<string, string> {
  const passing = annotations.member_display_name === undefined ? ['revision', 'member_id'] : ['revision']
  const own = count === 1 ? Object.entries(labels).filter(([name]) => !passing.includes(name)) : []
  return { ...(rule !== hiddenRuleName && { alertname: rule }), cluster, ...Object.fromEntries(own) }
}

export interface SilenceScope {
  readonly value: 'alert' | 'rule' | 'cluster'
  readonly label: string
  readonly matchers: readonly LabelMatcher[]
}

/**
 * The scopes of a new silence, narrowest first. `labels` are those of an alert or an incident, or are empty. If they name
 * no rule, the user chooses one, which is `chosenRule`.
 */
export function silenceScopes(
  labels: Readonly<Record<string, string>>,
  screenCluster: string,
  chosenRule: string,
): readonly SilenceScope[] {
  const { alertname, cluster = screenCluster, ...others } = labels
  const scope = (value: SilenceScope['value'], label: string, kept: Readonly<Record<string, string>>) => ({
    value,
    label,
    matchers: newSilence(kept).matchers,
  })
  return [
    ...(Object.keys(others).length > 0
      ? [scope('alert', alertname === undefined && 'incident' in others ? 'this incident' : 'this alert', labels)]
      : []),
    scope('rule', alertname === undefined ? 'one rule' : 'this rule', { alertname: alertname ?? chosenRule, cluster }),
    scope('cluster', 'this cluster', { cluster }),
  ]
}

/** Parses the labels in a URL parameter. An invalid value gives no labels. */
export function labelsOfParam(text: string): Record<string, string> {
  try {
    const parsed: unknown = JSON.parse(text)
    if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) return {}
    return Object.fromEntries(
      Object.entries(parsed).flatMap(([name, value]) => (typeof value === 'string' ? [[name, value]] : [])),
    )
  } catch {
    return {}
  }
}

export function draftOf(silence: Silence): SilenceDraft {
  const { matchers, author, reason, schedule } = silence
  if (silence.state === 'expired')
    return { ...newSilence({}), matchers, author, reason, ...(schedule && { schedule, lasts: 'until' }) }
  return {
    schedule,
    matchers,
    author,
    reason,
    starts: timeFieldOf(Date.parse(silence.startsAt)),
    lasts: 'until',
    until: timeFieldOf(Date.parse(silence.endsAt)),
  }
}

/** Adds a period on the current weekday. The first one also proposes an end date, because an hour would never repeat. */
export function withPeriod(draft: SilenceDraft, nowMs: number): SilenceDraft {
  const { schedule = [] } = draft
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions()
  return {
    ...draft,
    schedule: [...schedule, { days: [new Date(nowMs).getDay()], from: '22:00', to: '02:00', timeZone }],
    ...(schedule.length === 0 && draft.lasts !== 'until' && { lasts: 'until', until: timeFieldOf(nowMs + 90 * dayMs) }),
  }
}

/** Removes a period. Without any, the distant end date would mute for months, so the default duration returns. */
export function withoutPeriod(draft: SilenceDraft, index: number): SilenceDraft {
  const schedule = (draft.schedule ?? []).toSpliced(index, 1)
  return { ...draft, schedule, ...(schedule.length === 0 && { lasts: '1h' }) }
}

/** Builds the request body. Unparsable times are sent unchanged, so that the server reports the invalid field. */
export function bodyOf(draft: SilenceDraft): Input<'createSilence'>['body'] {
  const { matchers, author, reason, starts, lasts, until, schedule } = draft
  return {
    matchers: matchers.filter(({ name, value }) => name !== '' || value !== ''),
    author,
    reason,
    ...(starts.text === '' ? {} : { startsAt: instantOf(starts) }),
    endsAt: lasts === 'until' ? instantOf(until) : `+${lasts}`,
    ...(schedule && { schedule: [...schedule] }),
  }
}

/** Formats matchers in Prometheus notation: `member="etcd-1"`. */
export function matchersText(matchers: readonly LabelMatcher[]): string {
  return matchers.map(({ name, op, value }) => `${name}${op}${JSON.stringify(value)}`).join(' ')
}

function instantOf({ text, ms }: TimeField): string {
  return Number.isNaN(ms) ? text : new Date(ms).toISOString()
}
