/** Each may hold a value of a megabyte. */
const atOnce = 64

/**
 * Reads something of each item, dozens at a time: the store answers those with one way to the database. Between them
 * other questions have their turn.
 */
export async function* sideBySide<T, R>(items: readonly T[], read: (item: T) => Promise<R>): AsyncGenerator<R> {
  for (let from = 0; from < items.length; from += atOnce) {
    if (from > 0) await new Promise(setImmediate)
    yield* await Promise.all(items.slice(from, from + atOnce).map((item) => read(item)))
  }
}
