'use client'

import { type ComponentProps, useEffect, useRef } from 'react'
import { FormField, FormGroup } from '@/app/_ui/FormParts'
import { MoreFields } from '@/app/_ui/form/MoreFields'
import { Segmented } from '@/app/_ui/Segmented'
import { TextField } from '@/app/_ui/TextField'
import { type Channel, joinMatchers, severities, withRule } from '@/lib/contract/plain'
import { MatcherFields } from '../MatcherFields'
import type { ChannelDraft } from './channelDraft'
import { QuietFields } from './QuietFields'
import { RuleChecklist } from './RuleChecklist'
import { receivesText } from './receivesText'
import { TargetFields } from './TargetFields'

interface ChannelFieldsProps extends AdvancedFieldsProps {
  /** Null for a new channel. */
  readonly channel: Channel | null
  readonly ownRule?: ComponentProps<typeof RuleChecklist>['ownRule']
}

const severityLabels = { info: 'all', warning: 'warning and up', critical: 'critical' } as const

/** Scrolls the panel into view, because on a narrow screen it opens below the content. */
function reveal(content: HTMLElement | null) {
  const panel = content?.closest('aside')
  // Scrolling to a tall panel that is already in view would hide the tabs above it.
  const top = panel?.getBoundingClientRect().top ?? 0
  if (top < 0 || top > window.innerHeight / 2) panel?.scrollIntoView({ block: 'nearest' })
}

/** The fields of a channel, in its own form or in that of a rule. */
export function ChannelFields({ draft, change, errorOf, channel, ownRule }: ChannelFieldsProps) {
  const nameField = useRef<HTMLInputElement>(null)
  const isNew = channel === null
  // The panel takes the focus in its own effect, which runs after this one.
  useEffect(() => {
    if (isNew) queueMicrotask(() => nameField.current?.focus({ preventScroll: true }))
  }, [isNew])
  const checkbox = (field: 'enabled' | 'sendResolved' | 'quoteValues' | 'allowPrivateAddress', label: string) => (
    <label className="form-check">
      <input type="checkbox" checked={draft[field]} onChange={(event) => change({ [field]: event.target.checked })} />
      {label}
    </label>
  )
  const rules = ownRule === undefined ? draft.rules : withRule(draft.rules, ownRule.name, true)
  return (
    <>
      <p ref={reveal} className="mid wrap-anywhere">
        {receivesText({ ...draft, rules })}
      </p>
      <TextField
        ref={nameField}
        label="Name"
        error={errorOf('name')}
        maxLength={120}
        value={draft.name}
        onText={(text) => change({ name: text })}
      />
      <TargetFields
        draft={draft}
        change={change}
        stored={channel?.target.kind === draft.kind ? channel.storedSecrets : []}
        errorOf={errorOf}
      />
      {checkbox('allowPrivateAddress', 'Allow a private address (admins only)')}
      <RuleChecklist draft={draft} change={change} isNew={isNew} ownRule={ownRule} />
      <FormGroup label="Minimum severity" error={errorOf('minSeverity')}>
        <Segmented
          label="Minimum severity"
          value={draft.minSeverity}
          options={severities.map((value) => ({ value, label: severityLabels[value] }))}
          onChange={(minSeverity) => change({ minSeverity })}
        />
      </FormGroup>
      <FormGroup
        label="Only alerts with these labels"
        hint="For example, one cluster or namespace."
        error={errorOf('matchers')}
      >
        <MatcherFields
          matchers={draft.matchers}
          offset={joinMatchers(draft.rules, []).length}
          errorOf={errorOf}
          onChange={(matchers) => change({ matchers })}
        />
      </FormGroup>
      <FormGroup
        label="Quiet hours"
        hint="If no day is selected, they apply every day. Delayed notifications are sent when quiet hours end."
      >
        <QuietFields hours={draft.quietHours} onChange={(quietHours) => change({ quietHours })} errorOf={errorOf} />
      </FormGroup>
      <TextField
        label="Time zone of messages"
        hint="For example, Europe/Berlin."
        placeholder="UTC"
        error={errorOf('timeZone')}
        spellCheck={false}
        value={draft.timeZone}
        onText={(timeZone) => change({ timeZone })}
      />
      <AdvancedFields draft={draft} change={change} errorOf={errorOf} />
      {checkbox('sendResolved', 'Notify when an alert resolves')}
      {checkbox('quoteValues', 'Quote changed values (can send credentials)')}
      {checkbox('enabled', 'Enabled')}
    </>
  )
}

interface AdvancedFieldsProps {
  readonly draft: ChannelDraft
  readonly change: (part: Partial<ChannelDraft>) => void
  readonly errorOf: (field: string) => string | null
}

const durationFields = [
  {
    field: 'groupWait',
    name: 'groupWaitMs',
    label: 'Group wait',
    hint: 'Time to collect related alerts before the first notification.',
  },
  {
    field: 'groupInterval',
    name: 'groupIntervalMs',
    label: 'Group interval',
    hint: 'Minimum time between notifications for a group.',
  },
  {
    field: 'repeatInterval',
    name: 'repeatIntervalMs',
    label: 'Repeat interval',
    hint: 'Repeats stop when the alert is acknowledged or resolved.',
  },
] as const
const templateFields = [
  { field: 'title', name: 'template.title', label: 'Title', hint: 'Defaults to the status and the summary.' },
  {
    field: 'body',
    name: 'template.body',
    label: 'Text of each alert',
    hint: '{{ summary }}, {{ value }}, {{ labels.member }} …',
  },
] as const

/** The collapsed section for grouping, intervals and templates. It opens if one of its fields has an error. */
function AdvancedFields({ draft, change, errorOf }: AdvancedFieldsProps) {
  const hasError =
    [...durationFields, ...templateFields].some(({ name }) => errorOf(name) !== null) || errorOf('groupBy') !== null
  return (
    <MoreFields title="Grouping and templates" needsAttention={hasError}>
      <TextField
        label="Group by"
        hint="Comma-separated labels, in addition to those of the rule."
        error={errorOf('groupBy')}
        value={draft.groupBy}
        onText={(text) => change({ groupBy: text })}
      />
      {[...durationFields, ...templateFields].map(({ field, name, label, hint }) => (
        <FormField key={field} label={label} hint={hint} error={errorOf(name)}>
          {field === 'body' ? (
            <textarea
              className="text-field"
              rows={3}
              aria-invalid={errorOf(name) !== null}
              value={draft[field]}
              onChange={(event) => change({ [field]: event.target.value })}
            />
          ) : (
            <input
              className="text-field"
              aria-invalid={errorOf(name) !== null}
              value={draft[field]}
              onChange={(event) => change({ [field]: event.target.value })}
            />
          )}
        </FormField>
      ))}
    </MoreFields>
  )
}
