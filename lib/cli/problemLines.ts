import type { ProblemDetail } from '../contract'
import { noKnownCauseText, stepText } from '../format/explanation'
import { causeHeading, fixHeading } from '../format/problem'

/** Returns the sections that describe a Kubernetes incident, by their headings. */
export function problemLines(problem: ProblemDetail, timeOf: (time: string) => string): Record<string, string[]> {
  const { objects, cause, causes, suspects, fix, isFixProven, timeline } = problem
  return {
    Symptoms: objects.map(({ summary }) => summary),
    Cause: cause === null ? [noKnownCauseText] : [],
    [causeHeading(true)]: causes.map((step, at) => `${at === 0 ? '' : '→ '}${stepText(step)}`),
    [causeHeading(false)]: suspects.map(stepText),
    [fixHeading(isFixProven)]: fix === null ? [] : [stepText(fix)],
    Timeline: timeline.map(({ at, text }) => `${timeOf(at)} ${text}`),
  }
}
