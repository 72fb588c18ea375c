/** Scripts read the exit code 0 of `compare` and `diff` as an all-clear, so an incomplete answer never gives it. */
export const comparisonCodes = {
  0: 'no differences',
  1: 'differences found or unknown',
  4: 'configuration, database or server error',
} as const
