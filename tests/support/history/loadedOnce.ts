/**
 * Makes a loader keep its results. A worker keeps its modules, so all its test files share them. They are frozen, so
 * that one test cannot change another's input. Buffers cannot be frozen, so copy one before changing it.
 */
export function loadedOnce<T>(load: (name: string) => T): (name?: string) => T {
  const loaded = new Map<string, T>()
  return (name = '') => {
    if (!loaded.has(name)) loaded.set(name, deepFreeze(load(name)))
    return loaded.get(name)
  }
}

function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || Object.isFrozen(value)) return value
  for (const part of Object.values(Object.freeze(value))) deepFreeze(part)
  return value
}
