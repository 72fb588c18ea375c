import { encryptionOf } from '../../kubernetes/decode/encryptionAtRest'
import { controlPlane } from '../../kubernetes/describe/significance'
import { keptContentAt } from '../common/keptValue'
import {
  type ConfiguredVersion,
  configuredVersionOf,
  isOwnedOrHook,
  mayNameTool,
  releaseOf,
  sourceOf,
} from './configuredVersion'
import type { DriftScope } from './driftScope'
import { type EditInEffect, editsInEffect } from './editsInEffect'
import { ObjectReplay } from './objectReplay'

/** Decides about one object. Its history is read only if something suggests a hand edit. */

export interface Verdict {
  readonly key: Uint8Array
  readonly namespace: string | null
  /** `undecided` is a deletion that can be the tool's. */
  readonly state: 'managed' | 'absent' | 'undecided' | 'unreadable'
  readonly edits: readonly EditInEffect[]
  /** The field managers that have configured the object, but are neither its tool nor people's clients. */
  readonly otherManagers: readonly string[]
  /** Set if the object has been edited by hand, even if that has ended. It has the names of its release and application. */
  readonly sourceNames?: readonly string[]
  readonly isPartial?: boolean
}

const none: readonly never[] = []

/** `isSuspect` says that one of its writes can be by hand. Returns null if no tool manages the object. */
export async function judgeObject(scope: DriftScope, key: Uint8Array, isSuspect: boolean): Promise<Verdict | null> {
  const valueAt = (revision: bigint) => keptContentAt(scope.reader, scope.cluster, scope.epoch, key, revision)
  const newest = await valueAt(scope.revision)
  const isDeleted = newest?.op === 'delete'
  const row = isDeleted ? isSuspect && (await valueAt(newest.revision - 1n)) : newest
  if (!row) return null
  const known = { key, namespace: row.namespace, edits: none, otherManagers: none }
  const isEncrypted = row.value !== null && encryptionOf(row.value) !== null
  const { isHandClient } = scope.writers
  const isUnnamed = row.value !== null && !isEncrypted && !mayNameTool(row.value)
  if (isUnnamed && !isSuspect) return null
  const version = configuredVersionOf(row)
  // An object that was replaced by hand keeps no trace of its tool, so only its history shows that.
  if (isUnnamed && !(version && configurersOf(version).some(isHandClient))) return null
  if (version === null) return isDeleted ? null : { ...known, state: 'unreadable' }
  if (isOwnedOrHook(version)) return null

  const managers = version.entries.length > 0 ? configurersOf(version) : [row.manager]
  const otherManagers = [...new Set(managers.flatMap((one) => (one === null || isHandClient(one) ? [] : one)))].filter(
    (one) => !version.isTool(one) && !controlPlane.has(one),
  )
  const replay = isSuspect || managers.some(isHandClient) ? await new ObjectReplay(scope, key).run() : null
  const isManaged = !isDeleted && (replay?.source ?? sourceOf(version, [row.manager])) !== null
  const edits = replay === null ? none : editsInEffect(replay)
  if (replay === null || (replay.handWrites.size === 0 && edits.length === 0))
    return isManaged ? { ...known, state: 'managed', otherManagers, isPartial: replay?.isPartial ?? false } : null
  return {
    ...known,
    state: replay.isUndecided ? 'undecided' : isManaged ? 'managed' : 'absent',
    edits,
    otherManagers: isManaged ? otherManagers : none,
    sourceNames: [replay.source?.name ?? [], releaseOf(version)?.name ?? []].flat(),
    isPartial: replay.isPartial,
  }
}

const configurersOf = ({ entries }: ConfiguredVersion) =>
  entries.filter(({ subresource }) => subresource !== 'status').map(({ manager }) => manager)
