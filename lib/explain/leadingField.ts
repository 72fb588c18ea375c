import { isJsonObject } from '../kubernetes/decode/decodeObject'
import { type Difference, differences } from '../kubernetes/describe/differences'
import { changeOfObject } from '../kubernetes/describe/objectChange'
import { joinPhrases } from '../kubernetes/describe/objectSummary'
import { desiredPhrase } from '../kubernetes/describe/phrases'
import { weightOf } from './chain'
import { fieldReasons } from './inference/fieldEvidence'
import type { ObjectChange } from './version'

const maxParts = 20

/** Splits an added section, such as a first `securityContext`, into its fields. A container or probe stays in one piece. */
function partsOf(difference: Difference): Difference[] {
  const { path, before, after } = difference
  const empty = Array.isArray(after) ? [] : isJsonObject(after) ? {} : undefined
  if (before !== undefined || empty === undefined || /^\[|Probe$/.test(path.at(-1) ?? '')) return [difference]
  const parts = differences(empty, after, path, maxParts)
  // Dropping a capability would otherwise read as "capabilities added".
  return parts.length === 0
    ? [difference]
    : parts.flatMap((one) => (one.path.includes('capabilities') ? partsOf(one) : one))
}

/** Rewrites the summary of a blamed edit, so that it starts with the field that best fits the symptom. */
export function leadingWithCause(
  summary: string,
  { before, after, row }: ObjectChange,
  symptom: string,
  phraseOf: (desired: Difference) => string = desiredPhrase,
): string {
  if (before === null || after === null || /^(.*rbac.*|(cluster)?role.*)$/.test(row.resource ?? '')) return summary
  const { desired, isPartial } = changeOfObject(before.object, after.object)
  const weighed = desired
    .flatMap(partsOf)
    .map((one) => {
      // The evidence is written for the paths within a Pod's spec, or within the data of a ConfigMap or Secret.
      const path = one.path.slice(Math.max(one.path.lastIndexOf('spec'), 0) + 1)
      return { phrase: phraseOf(one), weight: weightOf(fieldReasons([{ ...one, path }], symptom)) }
    })
    .sort((a, b) => b.weight - a.weight)
  const phrases = weighed.map(({ phrase }) => phrase)
  const [lead] = phrases
  if (lead === undefined || summary.startsWith(lead)) return summary
  const isStored = summary.includes(lead)
  if (isStored && weighed[0]?.weight === weighed.at(-1)?.weight) return summary
  if (summary.includes(`, ${lead}`)) return `${lead}, ${summary.replace(`, ${lead}`, '')}`
  // Only the stored summary knows how to describe a redacted value.
  return row.fingerprint === null || row.isSealed
    ? (joinPhrases(phrases, isPartial || phrases.length >= maxParts) ?? summary)
    : summary
}
