import { type BoundedCache, createBoundedCache } from '../core/boundedCache'

/**
 * The explanations of one request or one search for problems often read the same objects, such as the Nodes. They share
 * those reads. Nothing is kept beyond that scope, so the next search sees every commit and every new redaction rule.
 */

const maxBytes = 8 * 1024 * 1024
const readsByScope = new WeakMap<object, BoundedCache<string, Promise<unknown>>>()

/** `id` must identify the read within all clusters. The result must not be modified. */
export function sharedRead<T>(
  scope: object,
  id: string,
  read: () => Promise<T>,
  bytesOf: (result: T) => number,
): Promise<T> {
  const reads = readsByScope.get(scope) ?? createBoundedCache<string, Promise<unknown>>(maxBytes)
  readsByScope.set(scope, reads)
  // The cast is safe, because each kind of ID has one type of result.
  const known = reads.get(id) as Promise<T> | undefined
  if (known !== undefined) return known
  const result = read()
  reads.set(id, result, id.length)
  result.then(
    (found) => reads.set(id, result, id.length + bytesOf(found)),
    () => reads.delete(id),
  )
  return result
}
