import type { RollbackResponse } from '../contract'

export const patchConflictText = ({ revision, conflicts }: NonNullable<RollbackResponse['patch']>): string =>
  `Revision ${revision} cannot be undone alone, because these fields have changed again: ${conflicts.join(', ')}.`
