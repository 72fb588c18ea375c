import { type Change, candidatesOf, type PeopleSettings } from '../../../contract'
import { peopleFilter } from '../../../contract/history/heartbeats'
import { unnamedUser } from '../../../store/interfaces/audit'
import { identityOf } from '../../evidence/identityOf'
import { authorKeyOf, type Operation } from './operationStream'

/** Counts operations by author. Only the lists are limited, so the counts of all kinds add up to the export's changes. */

/** `uncertain` has several candidates. `firstRead` is what existed when recording began, which is nobody's operation. */
export type AuthorKind = 'person' | 'uncertain' | 'automation' | 'unknown' | 'firstRead'

export interface AuthorCounts {
  readonly name: string
  operations: number
  changes: number
  exactChanges: number
  /** The oldest operations, in no particular order. Null unless the author is or can be a person. */
  listed: Operation[] | null
}

/** Clients choose their field managers, and every Node is a user. Further authors of a kind share one row. */
const maxAuthors = 2_000
const maxListed = { total: 5_000, perAuthor: 500, atLeast: 5 }

const byPosition = ({ first: a }: Operation, { first: b }: Operation) =>
  a.epoch - b.epoch || Number(BigInt(a.revision) - BigInt(b.revision)) || a.ordinal - b.ordinal

export class AuthorTally {
  readonly #kinds: Record<AuthorKind, Map<string, AuthorCounts>> = {
    person: new Map(),
    uncertain: new Map(),
    automation: new Map(),
    unknown: new Map(),
    firstRead: new Map(),
  }
  readonly #isPerson: ReturnType<typeof peopleFilter>['keepsUser']
  #lists = 0

  constructor(people: PeopleSettings) {
    this.#isPerson = peopleFilter(people).keepsUser
  }

  add(operation: Operation): void {
    const counts = this.#countsOf(operation.first)
    counts.operations++
    counts.changes += operation.changes
    counts.exactChanges += operation.exactChanges
    if (counts.listed !== null && counts.listed.push(operation) > 2 * this.#listLength())
      counts.listed = this.oldestOf(counts)
  }

  /** The busiest come first. */
  authors(kind: AuthorKind): AuthorCounts[] {
    return [...this.#kinds[kind].values()].sort((a, b) => b.operations - a.operations || a.name.localeCompare(b.name))
  }

  oldestOf({ listed }: AuthorCounts): Operation[] {
    return (listed ?? []).toSorted(byPosition).slice(0, this.#listLength())
  }

  /** It never grows, so a list that was shortened still has the oldest operations. */
  #listLength(): number {
    return Math.max(maxListed.atLeast, Math.min(maxListed.perAuthor, Math.floor(maxListed.total / this.#lists)))
  }

  #countsOf(change: Change): AuthorCounts {
    const { kind, name, isListed } = this.#authorOf(change)
    const authors = this.#kinds[kind]
    const own = `${authorKeyOf(change)} ${name}`
    const key = authors.has(own) || authors.size < maxAuthors ? own : 'others'
    return authors.getOrInsertComputed(key, () => {
      const listed = isListed && key === own ? [] : null
      if (listed !== null) this.#lists++
      return { name: key === own ? name : 'Further authors', operations: 0, changes: 0, exactChanges: 0, listed }
    })
  }

  #authorOf({ by, manager, grouping }: Change): { kind: AuthorKind; name: string; isListed?: boolean } {
    if (by === undefined && grouping?.firstRead !== undefined) return { kind: 'firstRead', name: '' }
    if (by === undefined || (by.user === '' && by.certainty !== 'oneOf'))
      return { kind: 'unknown', name: identityOf([], manager) }
    if (by.user === unnamedUser) return { kind: 'unknown', name: 'people whose names have expired' }
    const candidates = candidatesOf(by)
    const [name, isListed] = [identityOf(candidates, manager), candidates.some(this.#isPerson)]
    if (by.certainty !== 'oneOf') return { kind: isListed ? 'person' : 'automation', name, isListed }
    return { kind: 'uncertain', name: candidates.length === 1 ? `possibly ${name}` : name, isListed }
  }
}
