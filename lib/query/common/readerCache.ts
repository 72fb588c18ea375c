import type { StoreReader } from '../../store/store'

/** Keeps one value per reader. Callers with different permissions have different readers, so they never share it. */
export function perReader<T>(create: () => T): (reader: StoreReader) => T {
  const values = new WeakMap<StoreReader, T>()
  return (reader) => {
    const value = values.get(reader) ?? create()
    values.set(reader, value)
    return value
  }
}
