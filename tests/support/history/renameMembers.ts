import type { Evidence } from './faultEvidence'

/** Gives the members of a recording other names, as if etcd had been started with them. */

/**
 * `shown` is the name in the stored states and leader changes, `source` that of the member's log, and `peer` the value
 * of the labels `to` and `from`.
 */
export type Naming = (name: string, id: string) => { listed: string; shown: string; source: string; peer: string }

export function renamed(evidence: Evidence, naming: Naming): Evidence {
  const idOf = (name: string, atMs = Number.POSITIVE_INFINITY) => {
    const own = evidence.states.filter((one) => one.name === name).sort((a, b) => a.fromMs - b.fromMs)
    return (own.findLast(({ fromMs }) => fromMs <= atMs) ?? own[0])?.memberId
  }
  const as = (use: keyof ReturnType<Naming>, name: string, id = idOf(name)) =>
    id === undefined || idOf(name) === undefined ? name : naming(name, id)[use]
  return {
    ...evidence,
    states: evidence.states.map((one) => ({ ...one, name: as('shown', one.name, one.memberId) })),
    leaderChanges: evidence.leaderChanges.map((one) => ({
      ...one,
      fromName: one.fromName && as('shown', one.fromName, one.fromMemberId),
      toName: as('shown', one.toName, one.toMemberId),
    })),
    series: evidence.series.map((series) => {
      const labels = { ...series.labels }
      if (labels.member) labels.member = as('listed', labels.member, labels.member_id)
      for (const label of ['to', 'from', 'owner'])
        if (labels[label]) labels[label] = as('peer', labels[label], idOf(labels[label], series.samples[0]?.atMs))
      return { ...series, labels }
    }),
    lines: evidence.lines.map((line) => {
      const id = idOf(line.member, line.atMs)
      const fields = { ...line.fields, ...(line.fields.name && { name: as('listed', line.fields.name, id) }) }
      // A followed file gives each line the ID that its other lines have.
      if (fields.memberId === undefined && id !== undefined) fields.sourceMemberId = id
      return { ...line, member: as('source', line.member, id), fields }
    }),
  }
}
