'use client'

import { useState } from 'react'
import { useApiItems } from '@/app/_client/useApi'
import { FormGroup } from '@/app/_ui/FormParts'
import { Segmented } from '@/app/_ui/Segmented'
import { Select } from '@/app/_ui/Select'
import type { LabelMatcher } from '@/lib/contract'
import { leaderChurnRule } from '@/lib/contract/plain'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { matchersText, silenceScopes } from './silenceDraft'

interface ScopeFieldsProps {
  readonly cluster: string
  readonly labels: Readonly<Record<string, string>>
  readonly matchers: readonly LabelMatcher[]
  readonly onChange: (matchers: readonly LabelMatcher[]) => void
}

/** Fills in the matchers of a new silence. No scope is selected once the user has edited them. */
export function ScopeFields({ cluster, labels, matchers, onChange }: ScopeFieldsProps) {
  const [rule, setRule] = useState<string>(leaderChurnRule)
  const rules = useApiItems('alertRules', { cluster }).data ?? []
  const scopes = silenceScopes(labels, cluster, rule)
  const current = scopes.findLast((scope) => matchersText(scope.matchers) === matchersText(matchers))?.value
  const choose = (value: string, chosenRule: string) => {
    setRule(chosenRule)
    onChange(silenceScopes(labels, cluster, chosenRule).find((scope) => scope.value === value)?.matchers ?? matchers)
  }
  const ruleOptions = [...new Set([rule, ...rules.map(({ name }) => name)])]
    .map((name) => ({ value: name, label: ruleTitle(name) }))
    .sort((a, b) => a.label.localeCompare(b.label))
  return (
    <FormGroup
      label="Silence"
      hint={
        current === 'cluster' ? `Mutes every alert of ${labels.cluster ?? cluster}, even critical ones.` : undefined
      }
    >
      <Segmented<string>
        label="Scope"
        value={current ?? ''}
        options={scopes}
        onChange={(value) => choose(value, rule)}
      />
      {current === 'rule' && labels.alertname === undefined && (
        <Select label="Rule" value={rule} options={ruleOptions} onChange={(name) => choose('rule', name)} />
      )}
    </FormGroup>
  )
}
