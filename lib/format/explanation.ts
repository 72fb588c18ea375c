import type { Explanation, ExplanationStep, KubernetesProblem } from '../contract'
import { shortUser } from './author'

/** Formats explanations, which trace a symptom to its root cause in steps, for the web UI, CLI and notifications. */

/** Formats `Kind namespace/name`. A User's `namespace` is omitted: it only says where the requests were denied. */
export const objectName = ({ kind, namespace, name }: Pick<ExplanationStep, 'kind' | 'namespace' | 'name'>): string =>
  kind === 'User' ? `${kind} ${shortUser(name)}` : `${kind} ${namespace === null ? '' : `${namespace}/`}${name}`

/** Returns the user who made a change, or else its field manager, followed by any Helm release. Null if unknown. */
export function stepAuthor({ user, change, release }: ExplanationStep): string | null {
  const author =
    (user && shortUser(user)) ?? (change?.by === undefined ? (change?.manager ?? null) : 'one of several users')
  const helm = release && `Helm release ${release.name} revision ${release.version}`
  return author !== null && helm !== null ? `${author} (${helm})` : (author ?? helm)
}

export const reasonLabels = { for: 'Why it may be the cause', against: 'Why it may not be' } as const

export const revertedText = 'reverted, waiting for a retry'

export function stepText(step: ExplanationStep): string {
  if (step.change === null) return `${objectName(step)} ${step.summary}`
  const author = stepAuthor(step)
  return `${objectName(step)}: ${step.summary}${author === null ? '' : `, by ${author}`}${step.reverted ? ` (${revertedText})` : ''}`
}

/** The steps as they are shown: the symptom first and the root cause last. */
export const shownSteps = ({ causes, evidence }: Pick<Explanation, 'causes' | 'evidence'>): ExplanationStep[] =>
  [...causes, ...evidence].reverse()

/** Formats the steps from symptom to root cause on one line, joined by arrows. Null if there are no steps. */
export function chainText(explanation: Pick<Explanation, 'causes' | 'evidence' | 'suspects'>): string | null {
  const text = shownSteps(explanation).map(stepText).join(' → ').replace(/\.$/, '')
  if (text === '') return null
  return explanation.causes.length > 0 ? `${text}.` : `${text}. ${suspectsText(explanation.suspects)}`
}

export const noKnownCauseText = 'No change is known to have caused it.'

const suspectsText = (suspects: readonly ExplanationStep[]): string =>
  suspects.length === 0
    ? noKnownCauseText
    : `No cause is proven. Possibly related: ${suspects.slice(0, 2).map(stepText).join('; ')}.`

/** The recent changes that are not already listed as suspects. */
export function otherChanges({
  recentChanges,
  suspects,
}: Pick<Explanation, 'recentChanges' | 'suspects'>): Explanation['recentChanges'] {
  const listed = new Set(suspects.flatMap((one) => [one, ...one.operation]).map(({ revision }) => revision))
  return recentChanges.filter(({ revision }) => !listed.has(revision))
}

const maxNamedObjects = 10

/** The cause of a problem and everything that it affects. */
export function problemText(problem: KubernetesProblem): string {
  const chain = chainText({ ...problem, evidence: [] })
  // A client's denied request is a symptom that `problem.causes` does not contain, so it is prepended here.
  const [first] = problem.symptoms
  const symptom = first?.type === 'client' ? `${first.summary} → ` : ''
  return `${chain === null ? suspectsText(problem.suspects) : `Cause: ${symptom}${chain}`} ${affectedText(problem)}`.trim()
}

export function affectedText({ symptoms }: KubernetesProblem): string {
  if (symptoms.length < 2) return ''
  const sentence = (title: string, some: KubernetesProblem['symptoms']) => {
    const names = some.slice(0, maxNamedObjects).map(objectName)
    const omitted = some.length - names.length
    return some.length === 0 ? [] : `${title}: ${names.join(', ')}${omitted > 0 ? ` and ${omitted} more` : ''}.`
  }
  const [explained, others] = [false, true].map((isOwn) => symptoms.filter((one) => !!one.hasOwnCause === isOwn))
  return [
    sentence('Affected', explained ?? []),
    sentence('Traced to other changes of the same operation', others ?? []),
  ]
    .flat()
    .join(' ')
}
