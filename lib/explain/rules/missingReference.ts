import { objectIn, textIn } from '../../kubernetes/dependencies/paths'
import { statusConditions } from '../../kubernetes/kinds/health/conventions'
import type { Reason, Suspicion } from '../chain'
import { readObjectChange } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { keyOfKind } from '../ownership'
import { suspecting } from '../suspects'
import type { ObjectVersion } from '../version'

/** Suspects the deletion of an object that a custom resource names. Only its operator knows whether it needs that. */

const maxReferences = 10
const inMessage: Reason = [6, 'The status names this object, which was deleted before the failure.']
const inSpec: Reason = [5, 'The spec refers to this object, which was deleted before the failure.']

/** The API server writes `secret "ca" not found`, and operators often leave out the quotes. */
const namedObject =
  /\b([a-z][a-z\d.-]{0,99}(?= ")|secret|configmap) ["']?(?:[\w-]+\/)?([a-z\d](?:[a-z\d.-]*[a-z\d])?)/gi

export async function missingReferenceSuspects(
  history: ObjectHistory,
  { object, namespace }: ObjectVersion,
  since: bigint,
): Promise<Suspicion[]> {
  const named = statusConditions(objectIn(object, 'status'))
    .flatMap(({ message }) => [...message.slice(0, 2_000).matchAll(namedObject)])
    .map(([, kind = '', name = '']) => ({ kind, group: '', name, reason: inMessage }))
  const referenced = Object.keys(objectIn(object, 'spec'))
    .filter((field) => /^\w+Ref$/.test(field))
    .map((field) => {
      const reference = objectIn(object, `spec.${field}`)
      const kind = textIn(reference, 'kind') || field.slice(0, -'Ref'.length)
      return { kind, group: textIn(reference, 'group'), name: textIn(reference, 'name'), reason: inSpec }
    })
  const references = [...named, ...referenced].filter(({ name }) => name !== '').slice(0, maxReferences)
  const found = await Promise.all(
    references.map(async (reference) => {
      const row = await history.rowAt(await keyOfKind(history, reference, namespace), since)
      return row?.op === 'delete' ? suspecting([await readObjectChange(history, row)], reference.reason) : []
    }),
  )
  return found.flat()
}
