import { prefixRange } from '../../../core/text/keyBytes'
import { keyTextOf, type ObjectHistory } from '../../../explain/objectHistory'
import { derivedResources } from '../../../explain/operation'
import { type Release, releaseIn } from '../../../explain/rules/release'
import type { JsonObject } from '../../../kubernetes/decode/decodeObject'
import { controllerOf, labelsIn, metadataOf } from '../../../kubernetes/decode/identity'
import { parseKey } from '../../../kubernetes/decode/parseKey'
import type { Run } from './releaseRuns'

/** Finds the objects that a release has or had. No index has annotations, so it reads those that can be in it. */

const maxListedKeys = 20_000
const maxCandidates = 3_000
const maxRuns = 30
const maxWritesPerRun = 1_000

/** A ReplicaSet inherits the annotations of its Deployment. */
export function isOfRelease(object: JsonObject, { name, namespace }: Release): boolean {
  const annotations = labelsIn(metadataOf(object), 'annotations')
  return (
    annotations['meta.helm.sh/release-name'] === name &&
    annotations['meta.helm.sh/release-namespace'] === namespace &&
    controllerOf(object) === null
  )
}

/** `revisions` are the points at which the release's namespace is listed. */
export async function releaseKeys(
  history: ObjectHistory,
  release: Release,
  runs: readonly Run[],
  revisions: readonly bigint[],
): Promise<{ keys: string[]; isComplete: boolean }> {
  const { scope, cluster, now, root } = history
  const page = { limit: maxListedKeys, afterKey: null, namespaces: [release.namespace], withUnknown: true }
  const lists = await Promise.all(
    revisions.map((revision) => scope.reader.keysAt(cluster, now.epoch, revision, prefixRange(root), page)),
  )
  // Objects outside the namespace show themselves only by being written.
  const observed = runs.filter(({ isObserved }) => isObserved)
  const searched = observed.filter((_, at) => at === 0 || at >= observed.length - maxRuns)
  const writes = await Promise.all(
    searched.map(({ manager, fromRevision, toRevision }) =>
      history.changes(
        { managers: [...new Set(['helm', manager ?? 'helm'])], fromRevision, toRevision },
        maxWritesPerRun,
      ),
    ),
  )
  const written = writes.flat().filter((row) => releaseIn(row) === null)
  const listed = lists.flat().filter(({ key }) => !derivedResources.includes(parseKey(key, [root])?.resource ?? ''))
  const candidates = new Map(
    [
      ...written.map((row) => ({ key: keyTextOf(row), revision: row.revision, isWritten: true })),
      ...listed.map((row) => ({ key: keyTextOf(row), revision: row.modRevision, isWritten: false })),
    ].map((one) => [`${one.isWritten || one.revision} ${one.key}`, one]),
  )
  const members = await Promise.all(
    [...candidates.values()].slice(0, maxCandidates).map(async ({ key, revision, isWritten }) => {
      const object = (await history.at(key, revision))?.object
      // An object that is redacted as a whole has no annotations.
      return object && (isOfRelease(object, release) || (isWritten && object.kind === undefined)) ? [key] : []
    }),
  )
  return {
    keys: [...new Set(members.flat())].sort(),
    isComplete:
      candidates.size <= maxCandidates &&
      lists.every(({ length }) => length < maxListedKeys) &&
      writes.every(({ length }) => length < maxWritesPerRun),
  }
}
