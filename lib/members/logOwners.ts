import type { LogFields } from '../contract/clusters/etcdLog'
import { listedName } from '../core/cluster/memberName'
import { groupBy } from '../core/groupBy'

/** Decides which member wrote a log line. The name of a log's source is what a user typed, and need not be unique. */

interface Owner {
  readonly id: string
  /** The name under which the member is shown. A member and its replacement can have the same. */
  readonly name: string
}

interface SourcedLine {
  readonly member: string
  readonly fields: Pick<LogFields, 'memberId' | 'sourceMemberId'>
}

/** Lists each ID once with each of its names. */
export const ownersOf = (states: readonly { readonly memberId: string; readonly name: string }[]): Owner[] =>
  [...new Map(states.map(({ memberId: id, name }) => [`${id} ${name}`, { id, name }])).values()].filter(
    ({ name }) => name !== '',
  )

const writerOf = ({ fields }: SourcedLine) => fields.memberId ?? fields.sourceMemberId

/** A source can be given a member's name, its ID or the address that is shown after a repeated name. */
export const isCalled = ({ id, name }: Owner, source: string) =>
  source === name || source === id || source === listedName(name, id) || name.endsWith(`@${source}`)

/** Returns the lines under the names of their members. A line whose member is unknown or ambiguous keeps its source. */
export function underMemberNames<Line extends SourcedLine>(lines: readonly Line[], members: readonly Owner[]): Line[] {
  const names = new Map(members.map(({ id, name }) => [id, name]))
  const writerNameOf = (line: Line) => names.get(writerOf(line) ?? '')
  const owners = new Map(
    [...groupBy(lines, ({ member }) => member)].map(([source, own]) => {
      const called = new Set(members.flatMap((one) => (isCalled(one, source) ? one.name : [])))
      const writers = new Set(own.flatMap((line) => writerNameOf(line) ?? []))
      // A source that has shown its member's ID is named correctly, even if it later starts on another's data.
      const isConfirmed = writers.size === 0 || !writers.isDisjointFrom(called)
      const [only, other] = called.size > 1 || (called.size === 1 && isConfirmed) ? called : writers
      return [source, other === undefined ? only : undefined]
    }),
  )
  return lines.map((line) => {
    const member = owners.get(line.member) ?? writerNameOf(line) ?? line.member
    return member === line.member ? line : { ...line, member }
  })
}
