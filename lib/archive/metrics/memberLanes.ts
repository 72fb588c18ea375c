import type { Scrape } from '../../collector/members/metrics/scrape'
import type { MemberStateInterval } from '../../store'
import type { ImportedMember } from './targetScrapes'

/** A lane is one member's timeline of states, such as leader or down. It has no Raft term, as no metric reports one. */

/** Two scrapes that are more than this far apart belong to separate intervals. */
const maxScrapeGapMs = 300_000

export class MemberLane {
  readonly intervals: MemberStateInterval[] = []
  readonly #member: ImportedMember

  constructor(member: ImportedMember) {
    this.#member = member
  }

  take({ atMs, series }: Scrape): void {
    const values = new Map([...series.values()].map(({ metric, value }) => [metric, value]))
    const state = stateOf(values)
    if (state === null) return
    const last = this.intervals.at(-1)
    if (last !== undefined && last.state === state && atMs - last.toMs <= maxScrapeGapMs) {
      this.intervals[this.intervals.length - 1] = { ...last, toMs: atMs }
      return
    }
    this.intervals.push({
      memberId: this.#member.id,
      name: this.#member.name,
      state,
      term: null,
      fromMs: atMs,
      toMs: atMs,
    })
  }
}

/** Returns null if the scrape shows neither that the member is down nor whether it has a leader. */
function stateOf(values: ReadonlyMap<string, number>): MemberStateInterval['state'] | null {
  if (values.get('up') === 0) return 'down'
  const [isLeader, hasLeader] = [values.get('etcd_server_is_leader'), values.get('etcd_server_has_leader')]
  if (isLeader === undefined && hasLeader === undefined) return null
  if (hasLeader === 0) return 'no-leader'
  if (isLeader === 1) return 'leader'
  return values.get('etcd_server_is_learner') === 1 ? 'learner' : 'follower'
}
