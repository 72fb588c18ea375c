import { builtInNamed } from '@/lib/alerts/builtin'
import { widensAccess } from '@/lib/alerts/evaluation/rbacWidening'
import { decodeStored } from '@/lib/kubernetes/decode/decodedObjectCache'
import { replayedCluster } from './replayedCluster'

export const rbacRecordingFile = new URL('../../fixtures/rbac/randomChanges.json.gz', import.meta.url)

export interface RbacStep {
  readonly action: string
  /** The field manager of the write. */
  readonly author: string
  /** The step has the revisions after those of the previous one, up to this. */
  readonly through: number
  /** The answers of SubjectAccessReview that turned from no to yes. */
  readonly gained: readonly string[]
  /** For each user who gained something, the subjects that stand for that user. */
  readonly gainers: readonly (readonly string[])[]
}

interface RecordedWrite {
  readonly revision: number
  readonly key: string
  /** In base64. Null for a deletion. */
  readonly value: string | null
}

export interface RbacRecording {
  readonly setup: readonly RecordedWrite[]
  readonly writes: readonly RecordedWrite[]
  readonly steps: readonly RbacStep[]
}

interface Alert {
  readonly labels: Readonly<Record<string, string>>
  readonly summary: string
  readonly annotations: Readonly<Record<string, string>>
}

/** Takes the recording through the collector's writer and the engine. */
export async function replayRbac({ setup, writes }: RbacRecording) {
  const startMs = Date.UTC(2030, 0, 1)
  const timed = (write: RecordedWrite, atMs: number) => ({
    ...write,
    atMs,
    value: write.value && Buffer.from(write.value, 'base64'),
  })
  const replay = await replayedCluster({
    startMs,
    setup: setup.map((write) => timed(write, startMs)),
    writes: writes.map((write, at) => timed(write, startMs + 5_000 + at * 100)),
    rules: [builtInNamed('RBACWidened').rule],
  })
  await replay.runUntil(startMs + 30_000 + writes.length * 100, 5_000)
  return { ...replay, startMs }
}

/** SubjectAccessReview also answers for Nodes within a namespace, although the API has no such request. */
function withoutNodesInNamespaces(step: RbacStep): RbacStep {
  const usersOf = (answers: readonly string[]) => [...new Set(answers.map((answer) => answer.split(' ')[0]))]
  const gained = step.gained.filter((answer) => !answer.includes(' nodes '))
  const gainers = usersOf(gained).map((user) => step.gainers[usersOf(step.gained).indexOf(user)])
  return { ...step, gained, gainers }
}

/** Lists the steps whose alerts disagree with the API server's answers. */
export function rbacMistakes(recording: RbacRecording, alerts: readonly Alert[]) {
  const steps = recording.steps.map(withoutNodesInNamespaces)
  const stepOf = (revision: number | string) => steps.find(({ through }) => Number(revision) <= through)
  const alertsOf = (step: RbacStep) => alerts.filter(({ labels }) => stepOf(labels.revision) === step)
  const shown = revisionsThatShowGrants(recording)
  const reported = new Set(alerts.map(({ labels }) => Number(labels.revision)))
  const listed = (isWrong: (step: RbacStep, alerts: Alert[]) => boolean) =>
    steps
      .filter((step) => isWrong(step, alertsOf(step)))
      .map((step) =>
        [step.author, step.action, step.gained[0], ...alertsOf(step).map(({ summary }) => summary)].join(' | '),
      )
  const names = (subjects: readonly string[], { summary }: Alert) =>
    summary.includes('The list is truncated.') ||
    subjects.some((subject) => new RegExp(`${subject}(, [^.]*)? gained`).test(summary))
  return {
    missed: listed(({ gained }, own) => gained.length > 0 && own.length === 0),
    needless: listed(
      ({ gained }, own) => gained.length === 0 && own.some(({ labels }) => !shown.has(Number(labels.revision))),
    ),
    unnamed: listed(({ gainers }, own) => gainers.some((subjects) => !own.some((alert) => names(subjects, alert)))),
    // The API server records no manager for a write that only removes a label.
    misattributed: listed(({ author, action }, own) =>
      own.some(
        ({ annotations: { change_author: named } }) =>
          named !== author && !(action.startsWith('patch metadata') && named === 'an unknown author'),
      ),
    ),
    unreportedGrants: [...shown].filter((revision) => !reported.has(revision)),
  }
}

export const noRbacMistakes = { missed: [], needless: [], unnamed: [], misattributed: [], unreportedGrants: [] }

/** These writes are reported even if no subject gains anything. */
function revisionsThatShowGrants({ setup, writes }: RbacRecording): Set<number> {
  const objectOf = ({ value }: RecordedWrite) => value && decodeStored(Buffer.from(value, 'base64')).object
  const objects = new Map(setup.map((write) => [write.key, objectOf(write)]))
  const revisions = new Set<number>()
  for (const write of writes) {
    const after = objectOf(write)
    if (after && widensAccess(objects.get(write.key) ?? null, after)) revisions.add(write.revision)
    objects.set(write.key, after)
  }
  return revisions
}
