'use client'

import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useDeferredValue, useState } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { goTo } from '@/app/_client/navigation'
import { useDenialReason } from '@/app/_client/session'
import { Button } from '@/app/_ui/Button'
import { errorForField, FieldError } from '@/app/_ui/FormParts'
import { Panel } from '@/app/_ui/Panel'
import { WithSide } from '@/app/_ui/SidePanel'
import type { AlertRule, AlertRuleInput } from '@/lib/contract'
import { alertsHref, ruleHref } from '@/lib/contract/plain'
import { ChannelSide } from '../channels/ChannelSide'
import { RunbookPanel } from '../RunbookPanel'
import { BacktestPanel } from './BacktestPanel'
import { DetailFields, NameField } from './DetailFields'
import { defaultName } from './defaultName'
import { isSame } from './draft'
import { MeasureFields } from './MeasureFields'
import { NotifyLine } from './NotifyLine'
import { measureText, thresholdsText } from './ruleText'
import { TemplatePicker } from './TemplatePicker'
import { ThresholdFields } from './ThresholdFields'

interface RuleEditorProps {
  readonly cluster: string
  /** Null when creating a rule. */
  readonly rule: AlertRule | null
  readonly original: AlertRuleInput
  readonly otherNames: readonly string[]
  /** True if the link has the whole condition, so that only a name and a channel are needed. */
  readonly startsBrief: boolean
}

/** Edits a rule, with a backtest of the draft below the condition. */
export function RuleEditor({ cluster, rule, original, otherNames, startsBrief }: RuleEditorProps) {
  const [draft, setDraft] = useState(original)
  // The backtest uses a deferred draft, so that typing stays responsive.
  const deferredDraft = useDeferredValue(draft)
  const [unit, setUnit] = useState(rule?.unit ?? (draft.measure.kind === 'metric' ? 'seconds' : 'count'))
  const [expressionError, setExpressionError] = useState<string | null>(null)
  const change = (part: Partial<AlertRuleInput>) => setDraft((before) => ({ ...before, ...part }))
  const saving = useSaving(cluster, rule)
  const denialReason = useDenialReason('changeAlertRule')
  const readOnly = denialReason !== null || (rule?.readOnly ?? false)
  const changed = rule === null || !isSame(draft, original)
  const errorOf = (field: string) => errorForField(saving.error, field)
  const [isBrief, setBrief] = useState(startsBrief)
  const hasInlineError = (isBrief ? ['name'] : inlineErrorFields).some((field) => errorOf(field) !== null)
  const fieldProps = { draft, change, readOnly, errorOf }
  const named = draft.name.trim() === '' ? { ...draft, name: defaultName(draft.measure, otherNames) } : draft
  // Channels open in a side panel, because navigating to them would discard the draft.
  const [channelId, setChannelId] = useState<string | null>(null)
  return (
    <WithSide side={channelId !== null && <ChannelSide id={channelId} onOpen={setChannelId} rule={rule?.name} />} wide>
      {rule === null && !readOnly && !isBrief && <TemplatePicker {...fieldProps} cluster={cluster} />}
      <Panel
        title="Condition"
        note={readOnly ? (denialReason ?? 'Defined in the configuration file') : undefined}
        flush
      >
        {rule?.error && <p className="rule-problem">{rule.error}</p>}
        <fieldset className="rule-sentence" disabled={readOnly}>
          <legend className="visually-hidden">When the rule fires</legend>
          {isBrief ? (
            <>
              <div className="max-w-md">
                <NameField {...fieldProps} placeholder={named.name} />
              </div>
              <p className="mid wrap-anywhere">
                Watch <b>{measureText(draft.measure, '')}</b>
                {draft.measure.kind !== 'changes' && `, fire at ${thresholdsText({ ...draft, unit })}`}
              </p>
            </>
          ) : (
            <>
              <MeasureFields cluster={cluster} expressionError={expressionError} {...fieldProps} />
              <ThresholdFields unit={unit} {...fieldProps} />
              {errorOf('thresholds') !== null && <FieldError>{errorOf('thresholds')}</FieldError>}
            </>
          )}
          <NotifyLine cluster={cluster} draft={named} onOpenChannel={setChannelId} />
        </fieldset>
        <BacktestPanel
          cluster={cluster}
          rule={deferredDraft}
          unit={unit}
          isBrief={isBrief}
          onUnit={setUnit}
          onExpressionError={setExpressionError}
          onThreshold={
            readOnly
              ? null
              : (index, value) =>
                  setDraft((before) => ({
                    ...before,
                    thresholds: before.thresholds.map((one, at) => (at === index ? { ...one, value } : one)),
                  }))
          }
        />
      </Panel>
      {!isBrief && <DetailFields {...fieldProps} namePlaceholder={named.name} savedName={rule?.name} />}
      {rule?.runbook && <RunbookPanel runbook={rule.runbook} />}
      <div className="panel form-bar">
        {saving.error !== null && (
          <p className="rule-problem" role="alert">
            {hasInlineError ? 'The rule was not saved. Correct the marked field.' : problemMessage(saving.error)}
          </p>
        )}
        {rule !== null && !readOnly && <RemoveButton rule={rule} onRemove={() => saving.remove()} busy={saving.busy} />}
        {isBrief ? (
          <Button onClick={() => setBrief(false)}>More options</Button>
        ) : (
          <Button disabled={!changed || readOnly} onClick={() => setDraft(original)}>
            Discard
          </Button>
        )}
        <Button tone="ink" disabled={!changed || readOnly || saving.busy} onClick={() => saving.save(named)}>
          Save rule
        </Button>
      </div>
    </WithSide>
  )
}

/** The fields that display their own validation error. Other errors appear beside the buttons. */
const inlineErrorFields = ['name', 'annotations', 'runbookUrl', 'clusters', 'groupBy', 'labels', 'thresholds']

function RemoveButton({ rule, onRemove, busy }: { rule: AlertRule; onRemove: () => void; busy: boolean }) {
  const [isConfirming, setIsConfirming] = useState(false)
  if (rule.source === 'builtin' && !rule.modified) return null
  const label = rule.source === 'builtin' ? 'Reset to default' : 'Delete'
  return (
    <Button
      tone={isConfirming ? 'danger' : 'plain'}
      disabled={busy}
      onBlur={() => setIsConfirming(false)}
      onClick={() => (isConfirming ? onRemove() : setIsConfirming(true))}
    >
      {isConfirming ? `${label}?` : label}
    </Button>
  )
}

function useSaving(cluster: string, rule: AlertRule | null) {
  const client = useQueryClient()
  async function refreshAndLeave(from: string, href: string | null) {
    await client.invalidateQueries({ queryKey: ['alerts'] })
    // The user may have gone to another screen in the meantime.
    if (href !== null && window.location.pathname === from) goTo(href, { replace: true })
  }
  const save = useMutation({
    mutationFn: (draft: AlertRuleInput) =>
      rule === null
        ? request('createAlertRule', { body: draft })
        : request('changeAlertRule', { id: rule.id, body: draft }),
    onMutate: () => window.location.pathname,
    onSuccess: (saved, _input, from) => refreshAndLeave(from, rule === null ? ruleHref(cluster, saved.id) : null),
  })
  const remove = useMutation({
    mutationFn: () => request('deleteAlertRule', { id: rule?.id ?? '' }),
    onMutate: () => window.location.pathname,
    onSuccess: (_, _input, from) => refreshAndLeave(from, alertsHref(cluster, 'rules')),
  })
  return {
    save: (draft: AlertRuleInput) => save.mutate(draft),
    remove: () => remove.mutate(),
    busy: save.isPending || remove.isPending,
    error: save.error ?? remove.error,
  }
}
