import { minBigInt } from '../../core/int64'
import { bytesOfText } from '../../core/text/keyBytes'
import { templateOf } from '../../kubernetes/dependencies/podSpec'
import type { Suspicion } from '../chain'
import type { ObjectHistory } from '../objectHistory'
import { workloadOf } from '../ownership'
import { latentMs } from '../rules/demand'
import { dependenciesOf } from '../rules/dependencies'
import { DependencyWalk } from './dependencyWalk'
import { type Moment, timed } from './failure'
import { fieldReasons } from './fieldEvidence'

/** Collects the suspects of a failure that a user reports. Kubernetes may show no symptom of it. */
export async function reportedSuspects(history: ObjectHistory, key: string, onset: Moment): Promise<Suspicion[]> {
  const { now } = history
  const through =
    now.atMs - onset.atMs <= latentMs
      ? now.revision
      : minBigInt(now.revision, await history.revisionBefore(onset, -latentMs))
  const failure = { onset, after: await history.revisionBefore(onset, latentMs), through, message: '' }
  if (
    history.cluster.gaps.some(
      (gap) => gap.epoch === now.epoch && gap.toRevision > failure.after && gap.fromRevision <= through,
    )
  )
    history.isIncomplete = true
  const subject = (await history.lastAt(key, through)) ?? (await history.lastAt(key, now.revision))
  if (subject === null) return []
  const walk = new DependencyWalk(history, failure)
  const isNamespace = subject.resource === 'namespaces'
  if (subject.resource === 'services') await walk.service(subject)
  else if (templateOf(subject.object) !== null) await walk.workload(await workloadOf(history, subject, through))
  else {
    const targets = dependenciesOf(subject).map(({ resource, namespace, name }) =>
      history.keyOf(resource, namespace, name),
    )
    for (const one of new Set([key, ...targets])) {
      const target = await history.lastAt(one, through)
      if (target?.resource === 'services') await walk.service(target)
      for (const { change, found } of await walk.editsIn({ key: bytesOfText(one) })) {
        const reasons = [
          [3, `It changed ${subject.name} or an object that it names.`] as const,
          ...fieldReasons(found, ''),
        ]
        // A new Secret can bring a certificate that clients reject.
        if (change.before !== null || target?.resource === 'secrets')
          walk.suspects.push(timed(failure, change, reasons))
      }
    }
  }
  const namespace = isNamespace ? subject.name : subject.namespace
  if (namespace !== null) await walk.namespace(namespace, isNamespace)
  await walk.clusterNetwork(namespace)
  return walk.suspects
}
