import type { Severity, SummaryEvent } from '../../contract'
import { timeOf } from '../../core/time/instant'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { Scope } from '../../history/common/scope'
import type { AcknowledgeableAlert, ClusterRow } from '../../store'

export interface SummaryScope extends Scope {
  /** Returns the IDs of the silenced alerts among these. Only `lib/alerts` can match silences. */
  readonly silenced: (alerts: readonly AcknowledgeableAlert[]) => Promise<ReadonlySet<string>>
}

/** What the readers of one cluster's events share. */
export interface Source {
  readonly scope: Scope
  readonly cluster: ClusterRow
  readonly span: TimeSpan
  /** If false, texts have only what a message may contain (ADR 0092). */
  readonly withValues: boolean
}

/** An event before it is described. A week has thousands, and only the listed ones are worth further reads. */
export interface Happening {
  readonly kind: SummaryEvent['kind']
  readonly cluster: string
  readonly fromMs: number | null
  readonly toMs: number | null
  readonly severity: Severity
  readonly isOpen: boolean
  readonly title: string
  readonly outcome: string
  /** Only the listed events need it and the title, so the kinds that come in thousands have getters. */
  readonly href: string
  /** How many of its kind it stands for. The default is 1. */
  readonly count?: number
  /** Its parts, if it has pauses. A lane draws these instead. */
  readonly spans?: readonly { readonly fromMs: number; readonly toMs: number | null }[]
  /** For a deploy that is the cause or the first suspect of an incident. */
  readonly hasFailed?: boolean
  /** Events of different clusters share a row if this is equal, and their times are close. */
  readonly sharedAs?: string
  /** Whether an alert is about this event. It then gets no row of its own. */
  readonly covers?: (alert: AcknowledgeableAlert) => boolean
  /** Set if its alerts follow its state, and do not decide it. */
  readonly leadsAlerts?: boolean
  readonly alerts?: SummaryEvent['alerts']
  /** It can give a better outcome, which takes further reads. */
  readonly describe: () => Promise<{
    readonly detail: string
    readonly author?: string | null
    readonly outcome?: string
  }>
}

export const maxSpans = 10

export const stateOf = ({ kind, isOpen, severity }: Happening): SummaryEvent['state'] =>
  isOpen ? 'open' : severity === 'info' && kind !== 'incident' ? 'routine' : 'over'

/** The parameters that give a page the range around an event. */
export function rangeAround(fromMs: number, toMs: number | null, nowMs: number) {
  const marginMs = Math.round(Math.max(300_000, ((toMs ?? nowMs) - fromMs) / 4))
  return rangeParam(fromMs - marginMs, Math.min(nowMs, (toMs ?? nowMs) + marginMs))
}

const secondOf = (seconds: number) => timeOf(1000 * seconds).replace('.000Z', 'Z')

export const rangeParam = (fromMs: number, toMs: number) => ({
  range: `${secondOf(Math.floor(fromMs / 1000))}..${secondOf(Math.ceil(toMs / 1000))}`,
})
