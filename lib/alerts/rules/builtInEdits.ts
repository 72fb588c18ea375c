import { createHash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { type AlertRuleInput, alertRuleInput } from '../../contract'
import releasedDefaults from './releasedDefaults.json'

/** An edit of a built-in rule has only the fields that the user changed, so that corrections reach the others. */

/** A null annotation was removed. */
const storedEdit = z.looseObject({ annotations: z.record(z.string(), z.string().nullable()).optional() })
type Edit = z.infer<typeof storedEdit>

/** The file has the hashes of earlier defaults. Add the old one when a default changes, because exports are whole copies. */
const wasDefault = (...ruleFieldAndValue: unknown[]) =>
  releasedDefaults.includes(createHash('sha256').update(JSON.stringify(ruleFieldAndValue)).digest('hex').slice(0, 12))

/** With `isCopy`, the rule can have been copied from any release. `enabled` is always kept, because its default varies. */
export function editOf(rule: AlertRuleInput, original: AlertRuleInput, isCopy = false): Edit {
  const changed = (own: object, defaults: object) =>
    Object.keys({ ...defaults, ...own }).flatMap((field) => {
      const [value = null, usual = null] = [own, defaults].map((one) => Reflect.get(one, field))
      return isDeepStrictEqual(value, usual) || (isCopy && wasDefault(original.name, field, value))
        ? []
        : [[field, value]]
    })
  // The original is converted as if it had been stored, which fills in defaults and drops undefined fields.
  const stored = alertRuleInput.parse(JSON.parse(JSON.stringify(original)))
  const { name, annotations, ...fields } = Object.fromEntries(changed(rule, stored))
  const texts = changed(rule.annotations, original.annotations)
  return {
    ...fields,
    enabled: rule.enabled,
    // A threshold has the unit of its measure.
    ...(fields.measure && { comparison: rule.comparison, thresholds: rule.thresholds }),
    ...(texts.length > 0 && { annotations: Object.fromEntries(texts) }),
  }
}

/**
 * Replaces the withdrawn defaults in an imported copy of a built-in rule. Returns undefined unless the copy is from an
 * earlier release. Only a withdrawn text or measure shows that, because a user can choose any other value again.
 */
export function withCurrentDefaults(copy: AlertRuleInput, original: AlertRuleInput): AlertRuleInput | undefined {
  const asGiven = editOf(copy, original)
  const asCopy = editOf(copy, original, true)
  const isOld = ['annotations', 'measure'].some((field) => !isDeepStrictEqual(asGiven[field], asCopy[field]))
  return isOld ? withEdit(original, copy) : undefined
}

/** Applies a stored edit, or the whole copy that an earlier release stored. Returns undefined if it is not valid. */
export function withEdit(original: AlertRuleInput, document: unknown): AlertRuleInput | undefined {
  const copy = alertRuleInput.safeParse(document).data
  const edit = copy ? editOf(copy, original, true) : storedEdit.safeParse(document).data
  const texts = Object.entries({ ...original.annotations, ...edit?.annotations }).filter(([, text]) => text !== null)
  return edit && alertRuleInput.safeParse({ ...original, ...edit, annotations: Object.fromEntries(texts) }).data
}
