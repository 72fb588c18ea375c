import type { Incident } from '../../contract/plain'

/** Whether the recovery plan has steps for an incident, because the quorum may be lost or a member is damaged. */
export const needsRecovery = ({ causes }: Pick<Incident, 'causes'>): boolean =>
  causes.some(
    ({ kind, damagedMemberIds }) =>
      kind === 'quorum-lost' || kind === 'storage-failure' || (damagedMemberIds ?? []).length > 0,
  )
