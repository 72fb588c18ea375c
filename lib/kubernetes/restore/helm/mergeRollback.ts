import { isEqualJson } from '../../../core/json/isEqualJson'
import { type AppliedRevision, chartField, type Doubt, hasChartContent, unseen } from './chartField'
import { contentOf, type Field, isHelmManager } from './fieldTree'
import { hasDefault, isAssigned, mayBeDefault } from './serverDefaults'

/**
 * Computes what `helm rollback` makes of one object. It tries every content that the two manifests can have. If the
 * results differ, the field is unknown, and keeps its present value (ADR 0265).
 */

export interface MergeInput {
  /** The revision to return to. Its way of applying is that of the rollback. */
  readonly target: AppliedRevision
  readonly newest: AppliedRevision
  readonly live: Field | undefined
  readonly isCustom: boolean
}

export interface UnknownField {
  readonly field: Field
  readonly doubt: Doubt
}

type Versions = Readonly<Record<'target' | 'newest' | 'live', Field | undefined>>

export function mergeRollback(input: MergeInput): { value: unknown; unknown: UnknownField[] } {
  const merge = new RollbackMerge(input)
  const value = merge.part({ target: input.target.root, newest: input.newest.root, live: input.live }, false)
  return { value, unknown: merge.unknown }
}

/** The command line's manager. It cannot remove what a program with Helm's SDK owns. */
const isCommand = (manager: string) => manager === 'helm'
const isEmpty = (field: Field | undefined) => isEqualJson(field?.value, {})

class RollbackMerge {
  readonly unknown: UnknownField[] = []

  constructor(private readonly input: MergeInput) {}

  /** `mayBeDropped` says that a patch may remove a map or a list around the field, with all that is in it. */
  part(versions: Versions, mayBeDropped: boolean): unknown {
    const present = Object.values(versions).filter((version) => version !== undefined)
    const [field] = present
    if (field === undefined) return undefined
    const isList = Array.isArray(field.value)
    const hasParts =
      present.every(({ children, value }) => children !== null && Array.isArray(value) === isList) &&
      !present.every(isEmpty)
    if (hasParts && !field.isElement) return this.#container(versions, isList, mayBeDropped)
    const outcome = this.#outcome(field, versions, mayBeDropped)
    if (outcome === null) return versions.live?.value
    if (!field.isElement || outcome.content === undefined) return outcome.content
    return hasParts ? this.#container(versions, isList, false) : field.value
  }

  #container(given: Versions, isList: boolean, mayBeDropped: boolean): unknown {
    const { target, newest, isCustom } = this.input
    const isLeftOut = !hasChartContent(target, given.target, isCustom)
    // The server removes a structure that only Helm owned, together with the defaults in it.
    const isPruned =
      target.isServerSide && isLeftOut && isOnlyOfCommand(given.live?.owners) && !isUnrecorded(target, given)
    const versions = isPruned ? { ...given, live: undefined } : given
    const isDropped =
      mayBeDropped || (!target.isServerSide && isLeftOut && hasChartContent(newest, given.newest, isCustom))
    const [liveIds = [], targetIds = []] = [versions.live, versions.target].map((one) => [
      ...(one?.children?.keys() ?? []),
    ])
    const ids = isList
      ? mergedOrder(liveIds, targetIds, this.#chartOrder(versions), target.isServerSide)
      : [...liveIds, ...targetIds]
    const entries = [...new Set(ids)].flatMap((id) => {
      const [inTarget, inNewest, live] = [versions.target, versions.newest, versions.live].map((one) =>
        one?.children?.get(id),
      )
      const value = this.part({ target: inTarget, newest: inNewest, live }, isDropped)
      return value === undefined ? [] : [[(live ?? inTarget)?.path.at(-1) ?? '', value] as const]
    })
    if (entries.length === 0) return isEmpty(versions.target) || isEmpty(versions.live) ? {} : undefined
    return isList ? entries.map(([, value]) => value) : Object.fromEntries(entries)
  }

  #chartOrder({ target }: Versions): string[] {
    const isInChart = (element: Field) =>
      !chartField(this.input.target, element.id, element, false).contents.includes(undefined)
    return [...(target?.children?.values() ?? [])].filter(isInChart).map(({ id }) => id)
  }

  /** Returns null if it is unknown. */
  #outcome(field: Field, versions: Versions, mayBeDropped: boolean): { content: unknown } | null {
    const { target, newest, isCustom } = this.input
    const wanted = chartField(target, field.id, versions.target, isCustom)
    const previous = chartField(newest, field.id, versions.newest, isCustom)
    const results = wanted.contents.flatMap((content) =>
      target.isServerSide
        ? [applied(content, versions)]
        : previous.contents.flatMap((old) => this.#patched(content, old, versions, mayBeDropped)),
    )
    const [content, ...others] = results.map((result) => (result === unseen && field.isElement ? true : result))
    if (content !== unseen && others.every((other) => isEqualJson(other, content))) return { content }
    const doubt = wanted.doubt ?? (target.isServerSide ? null : previous.doubt) ?? (mayBeDropped ? 'parent' : 'server')
    this.unknown.push({ field, doubt })
    return null
  }

  #patched(content: unknown, old: unknown, versions: Versions, mayBeDropped: boolean): unknown[] {
    const { target, live } = versions
    // The patch of a custom resource has only the differences between the two manifests.
    const isUntouched =
      this.input.isCustom && this.input.live !== undefined && content !== unseen && isEqualJson(content, old)
    if (content !== undefined) return [isUntouched ? contentOf(live) : content]
    if (old !== undefined || live === undefined) return [filledIn(target)]
    if (!mayBeDropped) return [untouched(live, target)]
    // An empty map or list in the manifest would keep the entries of others, and leaves no trace in the object.
    const isHelms = target === undefined && live.owners.every(isHelmManager)
    return isHelms ? [undefined] : [contentOf(live), filledIn(target)]
  }
}

const isOnlyOfCommand = (owners: readonly string[] = []) => owners.length > 0 && owners.every(isCommand)

/** An edit from before the recording can have taken the structure from Helm. */
const isUnrecorded = ({ isObserved }: AppliedRevision, { target }: Versions) =>
  !isObserved && Boolean(target?.owners.length)

function applied(content: unknown, { target, live }: Versions): unknown {
  if (content !== undefined) return content
  if (live === undefined || isOnlyOfCommand(live.isElement ? live.holders : live.owners)) return filledIn(target)
  return untouched(live, target)
}

/** What the server makes of a field that nobody sets. The target revision's object shows what it did then. */
function filledIn(target: Field | undefined): unknown {
  if (target === undefined) return undefined
  if (target.owners.length === 0) return isAssigned(target) ? unseen : contentOf(target)
  if (mayBeDefault(target)) return target.value
  return hasDefault(target) || isAssigned(target) ? unseen : undefined
}

/** The server derives a field without an owner from others, as a node port from the type, and may do so again. */
function untouched(live: Field, target: Field | undefined): unknown {
  const content = contentOf(live)
  if (live.owners.length > 0 || (target !== undefined && (target.owners.length > 0 || isAssigned(live)))) return content
  return isEqualJson(content, contentOf(target)) ? content : unseen
}

/**
 * The chart's elements get its order, and the others keep their places among them. Server-side apply adds a missing
 * element after the others at its place, and a patch adds it before them.
 */
function mergedOrder(
  live: readonly string[],
  target: readonly string[],
  chart: readonly string[],
  isServerSide: boolean,
) {
  const others = live.filter((id) => !chart.includes(id))
  const order: string[] = []
  for (const [at, id] of chart.entries()) {
    const anchor = isServerSide ? chart.slice(at).find((later) => live.includes(later)) : id
    const end = anchor === undefined ? live.length : live.indexOf(anchor)
    order.push(...others.filter((other) => live.indexOf(other) < end), id)
  }
  return [...order, ...others, ...target]
}
