import { expect, it } from 'vitest'
import { minuteMs } from '@/lib/core/time/lengths'
import { createRandom } from '@/lib/demo/random'
import { regroup } from '@/lib/history/problems/record/regroup'

const step = (key: string, revision: number) => ({
  key,
  kind: 'ConfigMap',
  namespace: 'shop',
  name: key,
  revision: `${revision}`,
  atMs: revision,
})

/** Revisions are milliseconds here. A sighting has the true start, and ends where its search did. */
function sighting({ name, cause, fromMs }, toMs: number | null, seenMs = toMs) {
  const point = { revision: `${seenMs}`, atMs: seenMs }
  const causes = cause === undefined ? [] : [step(`c${cause}`, cause)]
  const group = cause === undefined ? `object/${name}` : `change/1/${cause}`
  return {
    ...{ type: 'workload', key: name, kind: 'Deployment', namespace: 'shop', name, epoch: 1, reason: 'PodsImage' },
    ...{ fromMs, toMs, revision: `${fromMs}`, point },
    blame: { causes, suspects: [], point, problemId: group, group },
  }
}

const listed = (records) => records.filter(({ mergedInto }) => mergedInto === null)
const shapeOf = (records) =>
  listed(records)
    .map(({ episodes }) =>
      episodes
        .map(({ name, fromMs, toMs }) => `${name} ${fromMs}-${toMs}`)
        .sort()
        .join(),
    )
    .sort()

it.each([1, 2, 3, 4, 5, 6, 7, 8])('finds the injected incidents in any order of analysis, with seed %i', (seed) => {
  const { next } = createRandom(seed)
  const below = (count: number) => Math.floor(next() * count)
  const freeMs = new Map<string, number>()
  // Each cause breaks up to three of six objects, up to three times each. No two causes break one object at once.
  const faults = Array.from({ length: 12 }, () => {
    const names = [...new Set(Array.from({ length: 1 + below(3) }, () => `w${below(6)}`))]
    const cause = Math.max(0, ...names.map((name) => freeMs.get(name) ?? 0)) + minuteMs + below(50_000)
    return names.flatMap((name) => {
      let atMs = cause
      return Array.from({ length: 1 + below(3) }, () => {
        const fromMs = atMs + 1_000 + below(20 * minuteMs)
        atMs = fromMs + 1_000 + below(30 * minuteMs)
        freeMs.set(name, atMs)
        return { name, cause, fromMs, toMs: atMs }
      })
    })
  })
  const sightings = faults.flat().flatMap((period) => {
    const cuts = Array.from({ length: below(3) }, () => period.fromMs + below(period.toMs - period.fromMs))
    return [...cuts, period.toMs, period.toMs].map((toMs) => sighting(period, toMs))
  })
  let records = []
  const links = new Set<string>()
  for (const left = sightings.toSorted(() => next() - 0.5); left.length > 0;) {
    const merged = records.filter(({ mergedInto }) => mergedInto !== null)
    records = [...merged, ...regroup(listed(records), left.splice(0, 1 + below(5)))]
    for (const { id } of records) links.add(id)
  }
  expect(shapeOf(records)).toEqual(shapeOf(faults.map((episodes) => ({ episodes, mergedInto: null }))))
  const leadsToIncident = (id: string) => {
    const record = records.find((one) => one.id === id)
    return record !== undefined && (record.mergedInto === null || leadsToIncident(record.mergedInto))
  }
  expect([...links].filter((id) => !leadsToIncident(id))).toEqual([])
})

it('starts another incident if a cause returns after more than an hour, and not sooner', () => {
  const first = sighting({ name: 'web', cause: 5, fromMs: 10 }, 20)
  const after = (pauseMs: number) =>
    regroup([], [first, sighting({ name: 'web', cause: 5, fromMs: 20 + pauseMs }, 30 + pauseMs)])
  expect([after(59 * minuteMs).length, after(61 * minuteMs).length]).toEqual([1, 2])
})

it('keeps its ID when its cause is found, and its cause when a later search finds none', () => {
  const [unknown] = regroup([], [sighting({ name: 'web', fromMs: 10 }, null, 20)])
  const [known] = regroup([unknown], [sighting({ name: 'web', cause: 5, fromMs: 10 }, null, 30)])
  const [later] = regroup([known], [sighting({ name: 'web', fromMs: 10 }, null, 40)])
  expect([known.id, later.id]).toEqual([unknown.id, unknown.id])
  expect(later.episodes).toMatchObject([{ blame: { causes: [{ revision: '5' }] } }])
})

it('gives a second cause its own incident, although the workload never recovered', () => {
  const records = regroup(
    [],
    [sighting({ name: 'web', cause: 5, fromMs: 10 }, 40), sighting({ name: 'web', cause: 30, fromMs: 35 }, null, 50)],
  )
  expect(shapeOf(records)).toEqual(['web 10-40', 'web 35-null'])
})

it('bounds the periods of an object that flaps all day, and keeps its first start and last end', () => {
  const periods = Array.from({ length: 300 }, (_, at) =>
    sighting({ name: 'web', cause: 5, fromMs: 10 + at * minuteMs }, 20_000 + at * minuteMs),
  )
  const [{ episodes }, ...others] = regroup([], periods)
  expect([others, episodes.length, episodes[0].fromMs, episodes.at(-1).toMs]).toEqual([[], 20, 10, periods.at(-1).toMs])
})

it('never dates an open period earlier, because a rule measures its age', () => {
  const period = (at: number, toMs: number | null) =>
    sighting({ name: 'web', cause: 5, fromMs: 10 + at * minuteMs }, toMs, 20_000 + at * minuteMs)
  const ended = Array.from({ length: 20 }, (_, at) => period(2 * at, 20_000 + 2 * at * minuteMs))
  const open = period(39, null)
  expect(regroup([], [...ended, open])[0].episodes.at(-1)).toEqual(open)
})

it('remembers the incidents that it has taken over, for their notes', () => {
  const [a, b] = regroup(
    [],
    ['web', 'api'].map((name) => sighting({ name, fromMs: 10 }, null, 20)),
  )
  const found = ['web', 'api'].map((name) => sighting({ name, cause: 5, fromMs: 10 }, null, 30))
  const [kept, merged] = regroup([a, b], found)
  expect([kept.absorbed, merged.mergedInto]).toEqual([[merged.id], kept.id])
})
