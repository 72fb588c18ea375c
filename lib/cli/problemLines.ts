import type { ProblemDetail } from '../contract'
import { noKnownCauseText, stepText } from '../format/explanation'
import { causeHeading, fixHeading } from '../format/problem'

/** Returns the sections that describe a Kubernetes incident, by their headings. */
export function problemLines(problem: ProblemDetail, timeOf: (time: string) => string): Record<string, string[]> {
  const { objects, cause, causes, suspects, fix, isFixProven, timeline } = problem
  const { remedy } = causes[0] ?? problem.evidence[0] ?? {}
  return {
    Symptoms: objects.map(({ summary }) => summary),
    Cause: cause === null ? [noKnownCauseText] : [],
    [causeHeading(true)]: causes.map((step, at) => `${at === 0 ? '' : '→ '}${stepText(step)}`),
    [causeHeading(false)]: suspects.map(stepText),
    [fixHeading(isFixProven)]: fix === null ? [] : [stepText(fix)],
    'Next step': remedy === undefined ? [] : [remedy.text, remedy.command],
    Timeline: timeline.map(({ at, text }) => `${timeOf(at)} ${text}`),
  }
}
