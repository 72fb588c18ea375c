/** A revision that rises by more than this across an outage was probably bumped by a restore. */
export const minRevisionBump = 100_000_000n
