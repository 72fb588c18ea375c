import type { DriftNote } from '../../contract'
import { textAt } from '../../kubernetes/decode/fields'
import { metadataOf } from '../../kubernetes/decode/identity'
import type { ManagerEntry } from '../../kubernetes/describe/managedFields'
import type { ChangeRow } from '../../store/store'
import { appliedManifestOf, type ConfiguredVersion } from './configuredVersion'
import { ownersAt } from './fieldOwners'
import {
  areOverlapping,
  differingFields,
  type FieldDifference,
  type FieldPath,
  fieldAt,
  isSameField,
  partAt,
  partsOf,
  withField,
} from './fieldPaths'
import type { Moment, ToolRun } from './toolRecord'

/**
 * Keeps the configuration that an object would have without its hand edits. Every other write is applied to it, so
 * the drift is its difference from the object (ADR 0270).
 */

export interface HandEdit {
  /** Null if only `managedFields` shows the edit. */
  readonly row: ChangeRow | null
  readonly manager: string | null
  readonly atMs: number | null
  /** A run of the tool has seen the edit if it began after this. */
  readonly since: Moment
  readonly notes: readonly DriftNote[]
}

/** One field that a hand edit has set or removed. */
export interface EditedField extends FieldDifference {
  readonly edit: HandEdit
  /** The owners right after the edit. */
  readonly owners: readonly string[]
  readonly isManagedUnknown?: true
  /** Set once the tool has run without showing whether it wants the value. */
  mayBeAdopted?: boolean
}

export interface DriftedField extends FieldDifference {
  /** Oldest first, and never empty. */
  readonly edits: readonly EditedField[]
}

/** The API server never fills these in, so a tool that owns one has it in its manifest. */
const withoutDefault =
  /^(data|binaryData|labels|annotations|image|env|envFrom|args|command|resources|rules|subjects|schedule|hard|maxReplicas|minAvailable|nodeSelector|affinity|tolerations|port|containerPort)$/
/** These clients create objects, and then own all of their defaults. */
const creators = /^kubectl(-create|-client-side-apply)?$/

const ownersIn = ({ entries, object }: ConfiguredVersion, path: FieldPath) => ownersAt(entries, object, path)

export class ManagedState {
  #managed: unknown
  #edited: EditedField[] = []
  /** The edited fields that the tool's manifest is known to have had. A revert by hand takes their ownership away. */
  #declared: FieldPath[] = []

  constructor(
    public version: ConfiguredVersion,
    private readonly isHandClient: (manager: string | null) => boolean,
  ) {
    this.#managed = version.configuration
  }

  /** `before` is the managed value, and `after` the present one. */
  drift(): DriftedField[] {
    if (this.#edited.length === 0) return []
    return [...differingFields(this.#managed, this.version.configuration)].flatMap((field) => {
      const edits = this.#edited.filter(({ path }) => areOverlapping(path, field.path))
      return edits.length === 0 ? [] : { ...field, edits }
    })
  }

  /** Advances over writes that were not made by hand. */
  follow(next: ConfiguredVersion): void {
    if (this.#edited.length + this.#declared.length > 0)
      for (const { path, after } of differingFields(this.version.configuration, next.configuration))
        this.#set(path, after)
    this.version = next
    this.#forgetEnded()
  }

  /** Advances over a write that was, or can have been, made by hand. Returns whether it has edited a field. */
  edit(
    next: ConfiguredVersion,
    editBy: (owner: ManagerEntry | undefined) => HandEdit,
    manager: string | null,
  ): boolean {
    const previous = this.version
    const isHand = (entry: ManagerEntry) => this.#isHand(next, entry) || entry.manager === manager
    let hasEdited = false
    for (const field of differingFields(previous.configuration, next.configuration)) {
      const { path, before, after } = field
      const [earlier, owners] = [ownersIn(previous, path), after === undefined ? [] : ownersIn(next, path)]
      if (
        !(after === undefined ? this.#isHandRemoval(next, earlier, isHand) : isHandValue(next, field, owners, isHand))
      ) {
        this.#set(path, after)
        continue
      }
      hasEdited = true
      if (isDeclared(previous, path, before, earlier)) this.#declared.push(path)
      this.#edited.push({ ...field, edit: editBy(owners.find(isHand)), owners: owners.map((one) => one.manager) })
    }
    this.version = next
    this.#forgetEnded()
    return hasEdited
  }

  /** Finds the edits that precede the known history, from the fields that only people's clients own. */
  seed(editBy: (owner: ManagerEntry) => HandEdit): void {
    const { version } = this
    const createdAt = textAt(metadataOf(version.object), 'creationTimestamp')
    const isEditor = (entry: ManagerEntry) =>
      this.#isHand(version, entry) && !(creators.test(entry.manager) && entry.time === createdAt)
    if (!version.entries.some(isEditor)) return
    const manifest = appliedManifestOf(version)
    const visit = (value: unknown, path: FieldPath): void => {
      const parts = partsOf(undefined, value)
      const isField = parts === null || typeof path.at(-1) === 'object'
      const owners = isField ? ownersIn(version, path) : []
      const [owner] = owners
      if (owner === undefined || !owners.every(isEditor)) {
        for (const step of parts ?? []) visit(partAt(value, step), [...path, step])
        return
      }
      const before = fieldAt(manifest, path)
      const field = { path, before, after: value, edit: editBy(owner), owners: owners.map(({ manager }) => manager) }
      this.#set(path, before)
      this.#edited.push(before === undefined ? { ...field, isManagedUnknown: true } : field)
    }
    visit(version.configuration, [])
    this.#forgetEnded()
  }

  /**
   * Ends the drift that the tool has adopted, and returns the time of the run that has shown it, if one did.
   * `skipsUnchanged` says that a client-side run patches only what has changed in the manifest.
   */
  async settle(runsAfter: (edit: HandEdit) => Promise<ToolRun[]>, skipsUnchanged: boolean): Promise<number | null> {
    const { version } = this
    const drift = this.drift()
    const manifest = drift.length === 0 ? null : appliedManifestOf(version)
    let settledMs: number | null = null
    for (const field of drift) {
      const { path, after, edits } = field
      const last = edits.at(-1)
      if (last === undefined) continue
      const isNewOwner = (entry: ManagerEntry) => !this.#isHand(version, entry) && !last.owners.includes(entry.manager)
      const isClaimed = after !== undefined && last.owners.length > 0 && ownersIn(version, path).some(isNewOwner)
      if (isClaimed || (manifest !== null && isAsInManifest(path, fieldAt(manifest, path), after)))
        this.#set(path, after)
      else if (manifest === null) {
        const run = (await runsAfter(last.edit)).find((one) => this.#adopts(one, field, last, skipsUnchanged))
        if (run !== undefined) this.#set(path, after)
        settledMs = run?.atMs ?? settledMs
      }
    }
    this.#forgetEnded()
    return settledMs
  }

  /** Whether the manifest must have the field's present state, because the run has left it. Notes what else follows. */
  #adopts(run: ToolRun, { path, before, after }: DriftedField, last: EditedField, skipsUnchanged: boolean): boolean {
    const isOnServer = run.isOnServer ?? isAppliedOnServer(this.version)
    const wasDeclared = before !== undefined && this.#declared.some((one) => areOverlapping(one, path))
    if (after === undefined && (isOnServer || !skipsUnchanged)) return true
    if (isOnServer && this.version.entries.length > 0) {
      // The tool would own the field if its manifest had it.
      if (wasDeclared && !last.owners.some(this.version.isTool)) this.#set(path, undefined)
      last.mayBeAdopted = false
      return false
    }
    last.mayBeAdopted = true
    return wasDeclared && !skipsUnchanged
  }

  #isHand(version: ConfiguredVersion, { manager }: ManagerEntry): boolean {
    return this.isHandClient(manager) && !version.isTool(manager)
  }

  /** Removing what a controller has added, or what the API server has filled in, takes nothing from the manifest. */
  #isHandRemoval(next: ConfiguredVersion, owners: readonly ManagerEntry[], isHand: (entry: ManagerEntry) => boolean) {
    const { entries, isTool } = this.version
    if (entries.length === 0) return true
    // A tool's write renews its entry. Several writes share one version after a gap.
    const isUnchanged = ({ manager, operation, subresource, time }: ManagerEntry) =>
      !next.entries.some(
        (one) =>
          one.manager === manager && one.operation === operation && one.subresource === subresource && one.time > time,
      )
    return owners.some((entry) => (isTool(entry.manager) ? isUnchanged(entry) : isHand(entry)))
  }

  #set(path: FieldPath, value: unknown): void {
    this.#declared = this.#declared.filter((one) => one.length < path.length || !areOverlapping(one, path))
    this.#managed = withField(this.#managed, path, value)
  }

  #forgetEnded(): void {
    const inEffect = new Set(this.drift().flatMap(({ edits }) => edits))
    this.#edited = this.#edited.filter((field) => inEffect.has(field))
    if (this.#edited.length === 0) this.#managed = this.version.configuration
  }
}

/** Admission webhooks and allocators run after the API server has recorded the owners, so their fields have none. */
function isHandValue(
  { entries, row }: ConfiguredVersion,
  { before }: FieldDifference,
  owners: readonly ManagerEntry[],
  isHand: (entry: ManagerEntry) => boolean,
): boolean {
  if (entries.length === 0 || row.marks.includes('outside-write')) return true
  // A write to /scale adds no manager if nobody owns the replicas.
  return owners.length > 0 ? owners.some(isHand) : row.manager === null && row.op === 'update' && before !== undefined
}

/** A client-side apply also owns the defaults of what it creates. */
function isDeclared(version: ConfiguredVersion, path: FieldPath, value: unknown, owners: readonly ManagerEntry[]) {
  if (value === undefined) return false
  const own = owners.filter(({ manager }) => version.isTool(manager))
  if (own.some(({ operation }) => operation === 'Apply')) return true
  if (own.length === 0 && version.entries.length > 0) return false
  if (path.at(-1) === 'replicas') return value !== 1
  return path.some((step) => typeof step === 'string' && withoutDefault.test(step))
}

/** An element of a list has defaults that its manifest lacks. */
function isAsInManifest(path: FieldPath, declared: unknown, present: unknown): boolean {
  if (declared === undefined || present === undefined) return declared === present
  if (typeof path.at(-1) !== 'object') return isSameField(path, declared, present)
  return differingFields(declared, present, path).every(({ before }) => before === undefined)
}

function isAppliedOnServer({ entries, isTool }: ConfiguredVersion): boolean {
  const own = entries.filter(({ manager, subresource }) => isTool(manager) && subresource === '')
  return own.length > 0 && own.every(({ operation }) => operation === 'Apply')
}
