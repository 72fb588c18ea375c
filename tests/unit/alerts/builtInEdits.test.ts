import { expect, it } from 'vitest'
import { builtInNamed, builtInRules } from '@/lib/alerts/builtin'
import { editOf, withCurrentDefaults, withEdit } from '@/lib/alerts/rules/builtInEdits'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { alertRuleInput } from '@/lib/contract'
import released from '../../fixtures/rules/released.json'

const effectiveWith = (document) =>
  effectiveRules(builtInRules, [{ id: `builtin-${document.name}`, source: 'builtin', document }]).find(
    ({ modified }) => modified,
  )

// The copies are the defaults of releases 1.3.0 to 1.5.0.
it.each(released)('corrects a copy of $name that was only switched off', (copy) => {
  const current = builtInNamed(copy.name).rule
  expect(copy).not.toEqual(current)
  expect(effectiveWith({ ...copy, enabled: false })).toMatchObject({
    isAsBuiltIn: true,
    rule: { ...current, enabled: false },
  })
})

it.each(released)('corrects an imported copy of $name, and keeps its edits', (copy) => {
  const current = builtInNamed(copy.name).rule
  const edited = alertRuleInput.parse({ ...copy, labels: { team: 'storage' } })
  expect(withCurrentDefaults(edited, current)).toEqual({
    ...current,
    enabled: edited.enabled,
    labels: { team: 'storage' },
  })
})

it('takes no export of this release for an old one, whatever its thresholds', () => {
  for (const original of builtInRules) {
    const thresholds = original.thresholds.map((threshold) => ({ ...threshold, forMs: 0 }))
    const exported = alertRuleInput.parse(JSON.parse(JSON.stringify({ ...original, thresholds })))
    expect(withCurrentDefaults(exported, original)).toBeUndefined()
  }
})

it('keeps the values and texts that a user put into an old copy', () => {
  const [copy] = released
  const thresholds = [{ severity: 'warning', value: 2, forMs: 5_000 }]
  const { rule, isAsBuiltIn } = effectiveWith({
    ...copy,
    thresholds,
    annotations: { summary: 'Mine', runbook: copy.annotations.runbook },
  })
  const { runbook } = builtInNamed(copy.name).rule.annotations
  expect([isAsBuiltIn, rule.thresholds, rule.annotations]).toEqual([false, thresholds, { summary: 'Mine', runbook }])
})

it('stores only what was edited, so a later correction reaches the rest', () => {
  for (const original of builtInRules) {
    const edited = alertRuleInput.parse(JSON.parse(JSON.stringify({ ...original, labels: { team: 'storage' } })))
    const edit = editOf(edited, original)
    expect(edit).toEqual({ enabled: original.enabled, labels: { team: 'storage' } })
    const annotations = { ...original.annotations, runbook: 'Corrected.' }
    expect(withEdit({ ...original, annotations }, edit)).toEqual({ ...edited, annotations })
  }
})
