import type { Incident } from '../../contract/plain'

/** Whether the recovery plan has steps for an incident, because the quorum may be lost or a member's data is in doubt. */
export const needsRecovery = ({ causes }: Pick<Incident, 'causes'>): boolean =>
  causes.some(
    ({ kind, damagedMemberIds }) =>
      ['quorum-lost', 'storage-failure', 'corruption'].includes(kind) || (damagedMemberIds ?? []).length > 0,
  )
