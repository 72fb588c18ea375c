import type { KeyRule } from '../../applications/profile'
import { profilesWith } from '../../applications/profiles'
import { nameInValue, objectName, patternOf, resourceOf } from '../../applications/recognize'
import type { ClusterRedaction } from '../../config/clusters/redactSettings'
import { groupBy } from '../../core/groupBy'
import { textOfBytes } from '../../core/text/keyBytes'
import { hasPlaceholder } from '../../kubernetes/redact/placeholder'
import type { Redactor } from '../../kubernetes/redact/redactor'
import type { ValueRow } from '../../store'

/** Whether a profile has named this change's object after a field that the current rules redact. */
export type HasRedactedName = (change: Pick<ValueRow, 'key' | 'resource' | 'name'>) => boolean

export function redactedNames({ profiles }: ClusterRedaction, redactor: Redactor): HasRedactedName {
  const namingRules = profilesWith(profiles).flatMap((profile) =>
    profile.keys
      .filter(({ nameField, role }) => nameField !== undefined && role === undefined)
      .map((rule) => ({ profile, rule })),
  )
  const rulesOfResource = groupBy(namingRules, ({ profile, rule }) => resourceOf(profile, rule))

  /** The stored value can be purged already, so the rules are tried on a value that has only the name. */
  function isRedacted(rule: KeyRule, key: Uint8Array, name: string): boolean {
    const steps = (rule.nameField ?? '').replace(/^\$?\./, '').split('.')
    const value = Buffer.from(JSON.stringify(steps.reduceRight<unknown>((inner, step) => ({ [step]: inner }), name)))
    const redacted = redactor.redact(redactor.subjectOf(key, value), value)
    return redacted !== null && (typeof redacted === 'string' || nameInValue(rule, redacted) !== name)
  }

  return ({ key, resource, name }) => {
    if (name === null || resource === null || hasPlaceholder(name)) return false
    return (rulesOfResource.get(resource) ?? []).some(({ profile, rule }) => {
      const match = patternOf(rule)(textOfBytes(key) ?? '', null)
      const isFromValue = match !== null && objectName({ ...match, profile, rule }, null) !== name
      return isFromValue && isRedacted(rule, key, name)
    })
  }
}
