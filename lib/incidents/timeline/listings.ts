/** The stored member list by ID. A name does not identify a member: it can change, and two members can have the same. */

/** The steps in which one ID was listed under one name. */
export interface Listing {
  readonly id: string
  readonly name: string
  readonly steps: readonly number[]
}

export interface Rename {
  readonly id: string
  readonly from: string
  readonly to: string
  /** The first step with the new name. */
  readonly step: number
}

/** A member that is listed under its ID has not started yet, so its first name is no change. */
export function renamesIn(listings: readonly Listing[]): Rename[] {
  const named = listings.filter(({ id, name }) => name !== id)
  return named.flatMap(({ id, name, steps }) => {
    const others = named.filter((one) => one.id === id && one.name !== name)
    return steps.flatMap((step, index) => {
      const previous = steps[index - 1] ?? -1
      const isBetween = (one: number) => one > previous && one < step
      const before = others.find((one) => one.steps.some(isBetween))
      return before === undefined ? [] : { id, from: before.name, to: name, step }
    })
  })
}
