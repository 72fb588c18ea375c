import type { ExplanationStep } from '../../../contract'
import { minBigInt } from '../../../core/int64'
import { isOutage } from '../../../format/problem'
import { forMessage } from '../../../kubernetes/redact/forMessage'
import type { Blame, Episode, StoredStep } from '../../../store/interfaces/problems'
import { type SymptomFinding, storedPoint } from '../candidate'

/** Turns the findings of one search into open episodes, which keep only references. */

const maxSuspects = 3

export function episodeOf(finding: SymptomFinding, all: readonly SymptomFinding[]): Episode {
  const { symptom, reason, revision, point, series, availableShare } = finding
  const { summary, since, ...subject } = symptom
  // The chain of another symptom can pass through this object, and prove what is only suspected here.
  const proof =
    finding.causes.length > 0
      ? undefined
      : all.find(({ causes }) => causes.some(({ key, change }) => key === symptom.key && change === null))
  return {
    ...subject,
    epoch: point.epoch,
    ...(series !== undefined && { series }),
    // The reason of a custom resource is chosen by its operator.
    reason: forMessage('words', reason),
    ...(finding.isDiagnosed ? {} : { text: forMessage('symptom', summary, symptom.name) }),
    fromMs: Math.min(Date.parse(since), point.atMs),
    toMs: null,
    revision: String(revision),
    point: storedPoint(point),
    ...(isOutage(symptom) && { isOutage: true }),
    ...(availableShare !== undefined && { availableShare }),
    ...((finding.causes.at(-1) ?? finding.evidence.at(-1))?.atIsBound && { isStartUnseen: true }),
    ...((finding.causes[0] ?? finding.evidence[0])?.remedy && { isBlocked: true }),
    blame: blameOf(proof ?? finding, symptom.key),
  }
}

function blameOf(finding: SymptomFinding, key: string | null): Blame {
  const { symptom, causes, suspects, evidence, point, series } = finding
  const end = causes.findLastIndex((step) => step.key === key && step.change === null)
  const [first] = [...causes, ...suspects]
  const objectId = ({ kind, namespace, name }: Pick<ExplanationStep, 'kind' | 'namespace' | 'name'>) =>
    `object/${kind}/${namespace ?? '-'}/${name}`
  const id = first === undefined ? objectId(evidence[0] ?? symptom) : operationId(first, point.epoch)
  return {
    causes: (symptom.key === key ? causes : causes.slice(0, end + 1)).map((step, at) => storedStep(step, at === 0)),
    suspects: suspects.slice(0, maxSuspects).map((step) => storedStep(step, true)),
    point: storedPoint(point),
    problemId: causes.length === 0 && first !== undefined ? `suspect/${id}` : id,
    // A Node that fails again is the same cause, and so is the next failed run of a series.
    group: first === undefined ? (series ?? id) : first.change === null ? objectId(first) : id,
  }
}

/** Names the Helm release or the first write of the operation that a step belongs to. */
const operationId = ({ release, revision, operation: [first] }: ExplanationStep, epoch: number) =>
  release === null
    ? `change/${epoch}/${minBigInt(BigInt(revision), BigInt(first?.revision ?? revision))}`
    : `release/${release.namespace}/${release.name}/${release.version}`

/** The states of a Node and of a Lease have fixed words. That of a blocked rollout can have a value, such as a port. */
const wordsOfState = ({ kind, summary }: ExplanationStep) =>
  ['Node', 'Lease'].includes(kind) ? summary : 'keeps an old Pod that holds what its new Pod needs'

function storedStep(step: ExplanationStep, isCause: boolean): StoredStep {
  const { key, kind, namespace, name, revision, at, change } = step
  const state = change === null && { state: isCause ? wordsOfState(step) : '' }
  return { key, kind, namespace, name, revision, atMs: Date.parse(at), ...state }
}
