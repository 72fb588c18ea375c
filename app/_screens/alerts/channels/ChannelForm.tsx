'use client'

import { useMutation, useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useEffect, useRef, useState } from 'react'
import { request } from '@/app/_client/api'
import { ApiProblem, problemMessage } from '@/app/_client/apiProblem'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { Button } from '@/app/_ui/Button'
import { errorForField, FieldError, FormField, FormGroup } from '@/app/_ui/FormParts'
import { Segmented } from '@/app/_ui/Segmented'
import { SidePanel } from '@/app/_ui/SidePanel'
import { Status } from '@/app/_ui/StatusMark'
import { TextField } from '@/app/_ui/TextField'
import { type Channel, severities } from '@/lib/contract/plain'
import { MatcherFields } from '../MatcherFields'
import { channelState, deliveryProblemText, lastSentText } from './channelColumns'
import { bodyOf, type ChannelDraft, draftOf, filterForRule, newChannel, onlyRuleOf } from './channelDraft'
import { QuietFields } from './QuietFields'
import { receivesText } from './receivesText'
import { TargetFields } from './TargetFields'
import { type ChannelTest, TestButton } from './TestButton'

interface ChannelFormProps {
  /** Null when creating a channel. */
  readonly channel: Channel | null
  /** The rule that a new channel starts limited to. */
  readonly rule: string | null
  readonly test: ChannelTest
  readonly onClose: () => void
  readonly onCreated: (id: string) => void
}

const severityLabels = { info: 'all', warning: 'warning and up', critical: 'critical' } as const
const ruleScopes = [
  { value: 'rule', label: 'only this rule' },
  { value: 'all', label: 'all rules' },
]
/** The fields that display their own validation error. Other errors appear at the top of the form. */
const inlineErrorFields =
  /^(name|target\.|matchers|groupBy|group\w+Ms|repeatIntervalMs|quietHours\.\d|timeZone|template\.)/

/** Scrolls the panel into view, because on a narrow screen it opens below the content. */
function reveal(form: HTMLFormElement | null) {
  const panel = form?.closest('aside')
  // Scrolling to a tall panel that is already in view would hide the tabs above it.
  const top = panel?.getBoundingClientRect().top ?? 0
  if (top < 0 || top > window.innerHeight / 2) panel?.scrollIntoView({ block: 'nearest' })
}

export function ChannelForm({ channel, rule, test, onClose, onCreated }: ChannelFormProps) {
  const client = useQueryClient()
  const { nowMs } = useRange()
  const [draft, setDraft] = useState<ChannelDraft>(() =>
    channel === null ? { ...newChannel, ...filterForRule(rule) } : draftOf(channel),
  )
  const nameField = useRef<HTMLInputElement>(null)
  const isNew = channel === null
  // The panel takes the focus in its own effect, which would override `autoFocus`.
  useEffect(() => {
    if (isNew) nameField.current?.focus({ preventScroll: true })
  }, [isNew])
  const change = (part: Partial<ChannelDraft>) => setDraft((before) => ({ ...before, ...part }))
  const refresh = () => client.invalidateQueries({ queryKey: ['alerts', '*', 'channels'] })
  const save = useMutation({
    mutationFn: () =>
      channel === null
        ? request('createChannel', { body: bodyOf(draft) })
        : request('changeChannel', { id: channel.id, body: bodyOf(draft) }),
    onSuccess: async (saved) => {
      await refresh()
      // Resets the draft, so that entered secrets do not stay in the page.
      setDraft(draftOf(saved))
      if (channel === null) onCreated(saved.id)
    },
  })
  const remove = useMutation({
    mutationFn: (id: string) => request('deleteChannel', { id }),
    onSuccess: async () => {
      await refresh()
      onClose()
    },
  })
  const denialReason = useDenialReason('changeChannel')
  const readOnly = denialReason !== null || (channel?.readOnly ?? false)
  const problem = save.error instanceof ApiProblem ? save.error : null
  const errorOf = (field: string) => errorForField(save.error, field)
  const formError =
    remove.error ?? (save.error !== null && !inlineErrorFields.test(problem?.parameter ?? '') ? save.error : null)
  const checkbox = (field: 'enabled' | 'sendResolved' | 'quoteValues' | 'allowPrivateAddress', label: string) => (
    <label className="form-check">
      <input type="checkbox" checked={draft[field]} onChange={(event) => change({ [field]: event.target.checked })} />
      {label}
    </label>
  )
  const submit = (event: FormEvent) => {
    event.preventDefault()
    save.mutate()
  }
  return (
    <SidePanel
      title={channel === null ? 'New channel' : channel.name}
      label="Channel"
      onClose={onClose}
      foot={
        <div className="form-foot">
          {channel !== null && denialReason === null && <TestButton channel={channel} test={test} />}
          {channel !== null && !readOnly && (
            <Button tone="danger" disabled={remove.isPending} onClick={() => remove.mutate(channel.id)}>
              Delete
            </Button>
          )}
          <Button tone="ink" type="submit" form="channel-form" disabled={readOnly || save.isPending}>
            {channel !== null ? 'Save' : rule === null ? 'Create' : 'Create and test'}
          </Button>
        </div>
      }
    >
      {channel !== null && (
        <p className="test-answer">
          <Status tone={channelState(channel).tone}>{channelState(channel).label}</Status>
          {': '}
          <span className="mid">
            {[lastSentText(channel, nowMs), deliveryProblemText(channel, nowMs)]
              .filter((text) => text !== '')
              .join('. ')}
          </span>
        </p>
      )}
      {readOnly && <p className="mid">{denialReason ?? 'Defined in the configuration file. Change it there.'}</p>}
      <form id="channel-form" ref={reveal} onSubmit={submit}>
        <fieldset className="form" disabled={readOnly}>
          <legend className="visually-hidden">The channel</legend>
          {isNew && rule !== null && (
            <FormGroup label="Receives">
              <Segmented<string>
                label="Receives"
                value={draft.matchers.length === 0 ? 'all' : onlyRuleOf(draft) === rule ? 'rule' : ''}
                options={ruleScopes}
                onChange={(scope) => change(filterForRule(scope === 'rule' ? rule : null))}
              />
            </FormGroup>
          )}
          <p className="mid">{receivesText(draft)}</p>
          {formError !== null && <FieldError>{problemMessage(formError)}</FieldError>}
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
            hint="Leave empty to receive all alerts."
            error={errorOf('matchers')}
          >
            <MatcherFields
              matchers={draft.matchers}
              invalidField={problem?.parameter ?? null}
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
        </fieldset>
      </form>
    </SidePanel>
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
    <details className="form-more" open={hasError || undefined}>
      <summary>Grouping and templates</summary>
      <div className="form">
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
      </div>
    </details>
  )
}
