import { AppError } from '../../core/errors'
import { linkedAbort } from '../../core/time/linkedAbort'
import { RevisionCompactedError } from '../connection/callFailure'
import type { CallOptions, MemberConnection } from '../connection/memberConnection'
import { watchOpenDeadlineMs } from '../limits'
import { probeOf } from './keyRanges'

/**
 * Returns the compact revision, or 0n if the cluster was never compacted. etcd has no call that returns it. A read at
 * revision 1 fails if there was a compaction. etcd then cancels a watch from revision 1, and reports the compact
 * revision in the cancellation.
 */
export async function findCompactRevision(connection: MemberConnection, call: CallOptions = {}): Promise<bigint> {
  try {
    await connection.range({ ...probeOf(connection), revision: 1n }, call)
    return 0n
  } catch (error) {
    if (!(error instanceof RevisionCompactedError)) throw error
  }
  const wait = linkedAbort(call.signal)
  let isFinished = false
  return await new Promise<bigint>((resolve, reject) => {
    const opening = connection.openWatch({
      onResponse: (response) => {
        if (response.canceled && response.compactRevision > 0n) done(() => resolve(response.compactRevision))
        else if (response.canceled) done(() => reject(new AppError('PERMISSION_DENIED', response.cancelReason)))
      },
      onEnd: (error) => done(() => reject(error)),
    })
    const done = (settle: () => void) => {
      isFinished = true
      wait.abort()
      opening.then((stream) => stream.close(), reject)
      settle()
    }
    void connection.clock.sleep(call.deadlineMs ?? watchOpenDeadlineMs, wait.signal).then(() => {
      if (isFinished) return
      const message = `${connection.endpoint} did not report its compact revision in time.`
      done(() => reject(new AppError('UNREACHABLE', message)))
    })
    opening.then((stream) => {
      stream.send({
        create: { ...connection.ranges[0], startRevision: 1n, progressNotify: false, fragment: true, watchId: 1n },
      })
    }, reject)
  }).finally(wait.release)
}
