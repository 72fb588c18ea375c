import type { Cluster, Outdated, OutdatedResource } from '../contract'
import { type FreshnessInput, isClusterProblem, outdatedParts } from '../contract/plain'

/** Describes outdated data in the same words for screens, the CLI, MCP and rollbacks. */

type Status = Partial<Pick<Cluster, 'freshness' | 'state' | 'error'>>

interface OutdatedNote {
  readonly asOf: string
  readonly title: string
  readonly detail: string
}

/** This is enough for all built-in resources of the Workloads screen. */
const maxNames = 16
const recordingTitles: Partial<Record<Outdated['reason'], string>> = {
  behind: 'Recording is behind.',
  archived: 'The cluster is archived.',
}
const observedTitles = {
  members: 'The members are not being observed.',
  metrics: 'No metrics are being received.',
  logs: "etcd's log is not being read completely.",
} as const

/** Returns one note for each cause that affects the inputs. The widest cause comes first. */
export function outdatedNotes(
  { freshness = {}, state, error }: Status,
  inputs: readonly FreshnessInput[],
  formatTime: (time: string) => string,
): OutdatedNote[] {
  const parts = outdatedParts(freshness, ...inputs)
  const note = (part: Outdated | undefined, texts: (time: string) => [title: string, detail: string]) => {
    if (part === undefined || !parts.includes(part)) return []
    const [title, detail] = texts(formatTime(part.asOf))
    return [{ asOf: part.asOf, title, detail }]
  }
  const resources = parts.filter((part): part is OutdatedResource => 'resource' in part)
  const listed = resources.filter(({ cause }) => cause !== 'unlisted')
  const { keys, kubernetes } = freshness
  const failure = state === 'reconnecting' && error ? ` ${error}` : ''
  return [
    ...note(keys, (time) => [
      (keys && recordingTitles[keys.reason]) ?? 'The cluster is not being recorded.',
      `Recorded state is shown as of ${time}.${failure}`,
    ]),
    ...note(kubernetes, (time) => [
      `No Kubernetes writes since ${time}${keys ? ' are recorded' : ''}.`,
      `Not even a Lease is renewed, so the API servers may be down or unable to write. Objects are shown as of ${time}.`,
    ]),
    // There can be dozens. Without their names, the queries of a screen share this note.
    ...note(
      resources.find(({ cause }) => cause === 'unlisted'),
      () => ['etcdscope is still listing some resources.', 'Their objects can be missing.'],
    ),
    ...[...new Set(listed.map(causeOf))].flatMap((cause) => {
      const affected = listed.filter((one) => causeOf(one) === cause)
      return note(affected[0], (time) => [
        `${cause} ${namesOf(affected)}.`,
        affected[0]?.cause === 'too-slow' || affected[0]?.cause === 'expired'
          ? 'Their objects can be missing or outdated.'
          : `Their recorded objects are shown as of ${time} and can be outdated, and new ones are missing.`,
      ])
    }),
    ...(['members', 'metrics', 'logs'] as const).flatMap((name) => {
      // The first note already says that no collector runs.
      const isRepeated = keys !== undefined && parts.includes(keys) && freshness[name]?.reason === keys.reason
      return isRepeated
        ? []
        : note(freshness[name], (time) => [observedTitles[name], `The data is shown as of ${time}.`])
    }),
  ]
}

/**
 * The notes as plain text. A reader of objects also learns of every resource that the cluster fails to serve, because
 * that can stop the controllers of other objects.
 */
export function outdatedWarnings(status: Status, ...inputs: readonly FreshnessInput[]): string[] {
  const readsObjects = inputs.some((input) => input === 'health' || typeof input === 'object')
  const resources = (status.freshness?.resources ?? [])
    .filter(isFailing)
    .map(({ resource }) => resource.replace(/.*\//, ''))
  const notes = outdatedNotes(status, readsObjects ? [...inputs, { resources }] : inputs, toSeconds)
  return notes.map(({ title, detail }) => `${title} ${detail}`)
}

/** Labels the latest recorded version in a diff. */
export function latestLabel({ freshness }: Status, input: FreshnessInput): string {
  const [oldest] = outdatedParts(freshness, input)
  return oldest === undefined ? 'now' : `as of ${toSeconds(oldest.asOf)}`
}

const toSeconds = (time: string) => time.replace(/\.\d+Z$/, 'Z')

const isFailing = ({ cause }: OutdatedResource) => cause !== undefined && isClusterProblem({ reason: cause })

function causeOf(one: OutdatedResource): string {
  if (one.reason !== 'unreadable') return 'Recording is behind for'
  if (one.cause === 'forbidden') return 'etcdscope is no longer permitted to read'
  if (one.cause === 'too-slow') return 'etcdscope cannot finish listing'
  if (one.cause === 'expired') return 'Revisions expire before etcdscope can follow'
  return isFailing(one) ? 'The API server cannot read' : 'etcdscope no longer records'
}

function namesOf(resources: readonly OutdatedResource[]): string {
  const names = resources.map(({ resource }) => resource).sort()
  const more = names.length > maxNames ? ` and ${names.length - maxNames} more` : ''
  return `${names.slice(0, maxNames).join(', ')}${more}`
}
