'use client'

import { useState } from 'react'
import { useApiItems } from '@/app/_client/useApi'
import { FormGroup } from '@/app/_ui/FormParts'
import { Segmented } from '@/app/_ui/Segmented'
import { type RuleSelection, selects, withRule } from '@/lib/contract/plain'
import { foldCase } from '@/lib/core/text/foldCase'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { useMatching } from '../useMatching'
import { type ChannelDraft, newChannel, newChannelOfRule } from './channelDraft'
import { channelLimits, type RoutedRule } from './channelLimits'
import { Tick } from './Tick'

interface RuleChecklistProps {
  readonly draft: ChannelDraft
  readonly change: (part: Partial<ChannelDraft>) => void
  readonly isNew: boolean
  /** The rule that a new channel is saved with. */
  readonly ownRule: (RoutedRule & { readonly savedName: string | undefined }) | undefined
}

const modes = [
  { value: 'except', label: 'all rules' },
  { value: 'only', label: 'selected rules' },
] as const
const usualSeverity = { except: newChannel.minSeverity, only: newChannelOfRule.minSeverity }

/** Chooses the rules of a channel. */
export function RuleChecklist({ draft, change, isNew, ownRule }: RuleChecklistProps) {
  const { mode } = draft.rules
  const stored = useApiItems('alertRules', {}).data
  const matching = useMatching()
  const [text, setText] = useState('')
  // The rules that were listed at first stay on top, so that no row moves under the pointer.
  const [listed] = useState(draft.rules.names)
  const [lists, setLists] = useState<Record<RuleSelection['mode'], readonly string[]>>({ only: [], except: [] })
  function chooseMode(next: RuleSelection['mode']) {
    setLists({ ...lists, [mode]: draft.rules.names })
    const hasUsualSeverity = isNew && draft.minSeverity === usualSeverity[mode]
    change({ rules: { mode: next, names: lists[next] }, ...(hasUsualSeverity && { minSeverity: usualSeverity[next] }) })
  }
  const limitsOf = (rule: RoutedRule | undefined) =>
    rule &&
    matching &&
    channelLimits({ ...draft, matchers: draft.matchers.filter(({ name }) => name !== '') }, rule, matching)
  const rows = [...new Set([...listed, ...(stored ?? []).map(({ name }) => name)])]
    .filter(
      (name) => name !== ownRule?.savedName && foldCase(`${ruleTitle(name)} ${name}`).includes(foldCase(text.trim())),
    )
    .map((name) => {
      const rule = stored?.find((one) => one.name === name)
      return { name, rule, rank: listed.includes(name) ? 0 : rule?.group === 'Custom' ? 1 : 2 }
    })
    .sort((a, b) => a.rank - b.rank || ruleTitle(a.name).localeCompare(ruleTitle(b.name)))
  return (
    <FormGroup label="Receives">
      <Segmented label="Receives" value={mode} options={modes} onChange={chooseMode} />
      <input
        type="search"
        className="text-field"
        aria-label="Find a rule"
        placeholder="Find a rule"
        value={text}
        // A search neither changes nor submits the form.
        onInput={(event) => event.stopPropagation()}
        onKeyDown={(event) => event.key === 'Enter' && event.preventDefault()}
        onChange={(event) => setText(event.target.value)}
      />
      <div className="rule-checklist">
        {ownRule !== undefined && (
          <Tick label={ruleTitle(ownRule.name)} note="this rule" isSelected limits={limitsOf(ownRule)} />
        )}
        {rows.map(({ name, rule }) => (
          <Tick
            key={name}
            label={ruleTitle(name)}
            note={rule === undefined ? stored && 'not among the rules' : rule.enabled ? undefined : 'disabled'}
            isSelected={selects(draft.rules, name)}
            limits={limitsOf(rule)}
            onChange={(isSelected) => change({ rules: withRule(draft.rules, name, isSelected) })}
          />
        ))}
        {rows.length === 0 && (
          <small className="dim">{stored === undefined ? 'The rules are not loaded yet.' : 'No further rules.'}</small>
        )}
      </div>
    </FormGroup>
  )
}
