import type { Caveat } from '../contract'

/** Scripts read the exit code 0 of `compare` and `diff` as an all-clear, so an incomplete answer never gives it. */

export const comparisonCodes = {
  0: 'no differences',
  1: 'differences found or unknown',
  4: 'configuration, database or server error',
} as const

interface Comparison {
  readonly caveats: readonly Caveat[]
  readonly truncated?: boolean | undefined
  readonly incomparable?: boolean | undefined
}

/** Removed routine writes leave no doubt, because every edit is kept with the version before it. */
export const mayHideDifference = ({ caveats, truncated = false, incomparable = false }: Comparison): boolean =>
  truncated || incomparable || caveats.some(({ kind }) => kind !== 'retention')
