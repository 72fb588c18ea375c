import { timeOf } from '../../core/time/instant'
import type { ChangeRow } from '../../store/store'
import type { CandidateSource, ProblemCandidate } from './candidate'
import type { Tail } from './changeTails'

/**
 * Finds objects that pile up with names that differ only in a generated suffix. A large installation also creates many
 * objects at once, so the creations must continue through most of the time window.
 */

const minuteMs = 60_000
const windowMinutes = 10
const minObjects = 200
const minActiveMinutes = 8

/** Large rollouts legitimately create many of these. */
const perPodResources = ['pods', 'events', 'leases', 'endpointslices', 'ciliumendpoints.cilium.io']
const creations: Tail = {
  filter: { ops: ['create', 'delete'], notResources: perPodResources },
  windowMs: windowMinutes * minuteMs,
}

export const runawayCandidates: CandidateSource = async ({ tails, point }) => {
  const series = new Map<string, ChangeRow[]>()
  for (const row of await tails.at(creations, point)) {
    const { op, origin, resource, namespace, name } = row
    if (op !== 'create' || origin !== 'watch' || name === null) continue
    const id = `${resource} ${namespace} ${stemOf(name)}`
    const rows = series.get(id) ?? []
    series.set(id, rows)
    rows.push(row)
  }
  return [...series].flatMap(([id, rows]): ProblemCandidate[] => {
    const [newest, oldest] = [rows[0], rows.at(-1)]
    const minutes = new Set(rows.map(({ atMs }) => Math.floor(atMs / minuteMs))).size
    if (newest === undefined || oldest === undefined || rows.length < minObjects || minutes < minActiveMinutes)
      return []
    const { resource, namespace, manager } = newest
    const name = `${stemOf(newest.name ?? '')}*`
    const subject = [namespace, name].filter((part) => part !== null).join('/')
    const writer = manager === null ? '' : ` by ${manager}`
    const symptom = {
      ...({ type: 'runaway', key: Buffer.from(newest.key).toString(), kind: resource ?? '', namespace, name } as const),
      summary: `${rows.length} ${resource} named ${subject} were created${writer} in ${windowMinutes} minutes`,
      since: timeOf(oldest.atMs),
    }
    const found = {
      symptom,
      reason: 'ObjectsPileUp',
      revision: oldest.revision,
      point: { ...point, atMs: newest.atMs },
    }
    return [{ id, marker: '', examine: async () => ({ ...found, causes: [], evidence: [], suspects: [] }) }]
  })
}

/** Removes a generated suffix: a UUID, or the last part of the name. */
const stemOf = (name: string) => name.replace(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$|[a-z0-9]+$/, '')
