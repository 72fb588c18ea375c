import { isCorruption } from '../isCorruption'

/**
 * Returns undefined if `decode` fails. One corrupt page must not keep the rest of the history from being upgraded.
 * `verify` reports it afterwards.
 */
export function unlessCorrupt<T>(decode: () => T): T | undefined {
  try {
    return decode()
  } catch (error) {
    if (!isCorruption(error)) throw error
    return undefined
  }
}
