import { hasMark } from '../../contract/history/kinds'
import { typeAsEdit } from '../../contract/history/routine'
import type { AuditedVersion } from './versions'
import type { Write } from './writes'

/** A version with its neighbours in the object's history. They are undefined outside the range that was read. */
export interface VersionInContext {
  readonly version: AuditedVersion
  readonly previous: AuditedVersion | undefined
  readonly next: AuditedVersion | undefined
  /** For a deletion, whether the object was already terminating. Undefined until its stored value has been read. */
  readonly wasTerminating: boolean | undefined
}

/**
 * The weight of a match. The bonus is added if the field manager or the audit event confirms the match. The bonus is
 * small, so that two unconfirmed matches outweigh one confirmed match.
 */
const matchWeight = 10
const confirmationBonus = 3

/** Scores how well a write explains a version, ignoring time and order. 0 means that the write is not the cause. */
export function weightOf(step: VersionInContext, write: Write): number {
  if (!matchesEffect(step, write) || !matchesClaim(step, write)) return 0
  if (write.effect === 'remove' && write.claim?.kind === 'removed') return matchWeight + confirmationBonus
  // This version is an ordinary update. A delete request only sometimes causes an update, so the match weighs less.
  if (write.effect !== 'update' && step.version.change.op === 'update' && !step.version.startsDeletion)
    return matchWeight - confirmationBonus
  const agrees = managersAgree(step.version, write)
  if (agrees === false) return 0
  return agrees ? matchWeight + confirmationBonus : matchWeight
}

function matchesEffect({ version, next, wasTerminating }: VersionInContext, { effect, request }: Write): boolean {
  const { op, resource, manager } = version.change
  const isPlainUpdate = op === 'update' && !version.startsDeletion
  switch (effect) {
    case 'create':
      return op === 'create'
    case 'remove':
      return op === 'delete'
    case 'mark':
      if (isPlainUpdate && hasMark(version.change, 'grace-period-shortened')) return true
      // A Pod's grace period is set to 0 just before it is removed.
      return version.startsDeletion || (isPlainUpdate && resource === 'pods' && next?.change.op === 'delete')
    case 'condition':
      return isPlainUpdate && next?.startsDeletion === true
    case 'update':
      // Removing the last finalizer deletes the object.
      if (op === 'delete') return wasTerminating !== false && ['', 'finalize'].includes(request.subresource)
      return (
        isPlainUpdate &&
        !(request.subresource === 'status' && typeAsEdit(version.change) === 'spec' && manager !== null)
      )
  }
}

function matchesClaim({ version: { change }, previous, next }: VersionInContext, { claim, effect }: Write): boolean {
  const follows = (revision: bigint) => change.revision > revision && (previous?.change.revision ?? 0n) <= revision
  switch (claim?.kind) {
    case 'before':
      return follows(claim.revision)
    case 'made':
      // The response to a delete request can contain the version before the deletion, instead of a new version.
      if (change.op === 'delete' && follows(claim.revision)) return true
      return change.revision === claim.revision || (effect === 'mark' && next?.change.revision === claim.revision)
    case 'gone':
      return claim.objects.some(
        ({ namespace, name, revision }) =>
          name === change.name &&
          namespace === (change.namespace ?? '') &&
          (follows(revision) || change.revision === revision),
      )
    default:
      return true
  }
}

/** Whether the change and the request have the same field manager. Null if either is unknown or only a guess. */
function managersAgree({ change }: AuditedVersion, { request, effect }: Write): boolean | null {
  const setsManager =
    (effect === 'create' || effect === 'update') && ['', 'status', 'scale'].includes(request.subresource)
  if (change.manager === null || !setsManager) return null
  if (request.manager === '') {
    // Google Cloud and older etcdscope versions give no manager, so match by user agent: `kubectl` fits `kubectl-edit`.
    const [client = ''] = request.agent.split('/')
    return (client !== '' && change.manager.startsWith(client)) || null
  }
  // For a redacted update, `change.manager` was guessed without the previous value, so a mismatch proves nothing.
  return request.manager === change.manager || (change.op === 'update' && isRedacted(change) ? null : false)
}

const isRedacted = ({ fingerprint, isSealed }: AuditedVersion['change']) => fingerprint !== null && !isSealed
