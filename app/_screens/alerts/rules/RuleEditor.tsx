'use client'

import { useQueryClient } from '@tanstack/react-query'
import { useDeferredValue, useMemo, useRef, useState } from 'react'
import { request } from '@/app/_client/api'
import { ApiProblem } from '@/app/_client/apiProblem'
import { goTo } from '@/app/_client/navigation'
import { useDenialReason } from '@/app/_client/session'
import { useApiItems } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import { write } from '@/app/_client/write'
import { Button } from '@/app/_ui/Button'
import { ConfirmButton } from '@/app/_ui/ConfirmButton'
import { FieldError } from '@/app/_ui/FormParts'
import { DiscardButton, Form, FormStatus, SubmitButton } from '@/app/_ui/form/Form'
import { useDraftForm } from '@/app/_ui/form/useDraftForm'
import { Panel } from '@/app/_ui/Panel'
import { WithSide } from '@/app/_ui/SidePanel'
import type { AlertRule, AlertRuleInput } from '@/lib/contract'
import { alertsHref, ruleHref } from '@/lib/contract/plain'
import { isBuiltInTitle, ruleTitle } from '@/lib/format/ruleTitle'
import { ChannelSide } from '../channels/ChannelSide'
import { newChannelOfRule } from '../channels/channelDraft'
import { useChannelTest } from '../channels/TestButton'
import { RunbookPanel } from '../RunbookPanel'
import { BacktestPanel } from './BacktestPanel'
import { DetailFields, NameField } from './DetailFields'
import { defaultName } from './defaultName'
import { draftOf } from './draft'
import { MatchingChanges } from './MatchingChanges'
import { MeasureFields } from './MeasureFields'
import { NewChannelPanel } from './NewChannelPanel'
import { NotifyLine } from './NotifyLine'
import { channelsBodyOf, type RuleFormDraft, ruleIn, withoutChoices } from './ruleFormDraft'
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

const formDraftOf = (rule: AlertRule) => withoutChoices(draftOf(rule))

/** Lists could not tell the two rules apart. The API accepts such a name, because rule files in use have them. */
function rejectBuiltInTitle(name: string): void {
  if (!isBuiltInTitle(name)) return
  const detail = `A built-in rule is already shown as “${name.trim()}”. Choose another name.`
  throw new ApiProblem({ status: 400, code: 'BAD_REQUEST', parameter: 'name', detail })
}

/** Edits a rule, with a backtest of the draft below the condition. */
export function RuleEditor({ cluster, rule, original, otherNames, startsBrief }: RuleEditorProps) {
  const client = useQueryClient()
  const withName = (one: AlertRuleInput) =>
    one.name.trim() === '' ? { ...one, name: defaultName(one.measure, otherNames) } : one
  const [path] = useState(() => window.location.pathname)
  async function refreshAndLeave(href: string | null) {
    await client.invalidateQueries({ queryKey: ['alerts'] })
    // The user may have gone to another screen in the meantime.
    if (href !== null && window.location.pathname === path) goTo(href, { replace: true })
  }
  const isChannelUnsaved = useRef(false)
  // Channels open in a side panel, because navigating to them would discard the draft.
  const [channelId, setChannelId] = useState(useUrlParam('channel')[0])
  const { data: channels } = useApiItems('channels', {}, { enabled: useDenialReason('channels') === null })
  const test = useChannelTest()
  const createdName = useRef<string | undefined>(undefined)
  const form = useDraftForm<RuleFormDraft, AlertRule>({
    initial: withoutChoices(original),
    stored: rule === null ? undefined : () => request('alertRule', { id: rule.id }).then(formDraftOf),
    async send(one) {
      if (isChannelUnsaved.current) throw new Error('Save or discard the changes of the channel first.')
      // The tick of a channel that has been deleted since can no longer be taken back.
      const ticks = one.ticks.filter((tick) => channels?.some(({ id }) => id === tick.id))
      const body = { ...withName(ruleIn(one)), channels: channelsBodyOf({ ...one, ticks }) }
      if (body.name !== rule?.name) rejectBuiltInTitle(body.name)
      createdName.current = one.newChannel?.name.trim()
      return rule === null ? write('createAlertRule', { body }) : write('changeAlertRule', { id: rule.id, body })
    },
    draftOf: formDraftOf,
    async onSaved({ id }) {
      const name = createdName.current
      const created = name && (await request('channels', {})).items.find((one) => one.name === name)?.id
      if (created) {
        setChannelId(created)
        test.mutate(created)
      }
      const search = created ? `?${new URLSearchParams({ channel: created })}` : ''
      await refreshAndLeave(rule === null ? ruleHref(cluster, id) + search : null)
    },
  })
  const { change, errorOf } = form
  const { newChannel } = form.draft
  const draft = useMemo(() => ruleIn(form.draft), [form.draft])
  // The backtest uses a deferred draft, so that typing stays responsive.
  const deferredDraft = useDeferredValue(draft)
  const [unit, setUnit] = useState(rule?.unit ?? (draft.measure.kind === 'metric' ? 'seconds' : 'count'))
  const [expressionError, setExpressionError] = useState<string | null>(null)
  const denialReason = useDenialReason('changeAlertRule')
  const readOnly = denialReason !== null || (rule?.readOnly ?? false)
  const [isBrief, setBrief] = useState(startsBrief)
  const fieldProps = { draft, change, readOnly, errorOf }
  const named = withName(draft)
  const addChannel = () => {
    setChannelId(null)
    change({ newChannel: newChannel ?? newChannelOfRule })
  }
  const newChannelPanel = newChannel !== null && channelId === null && (
    <NewChannelPanel form={form} draft={newChannel} ownRule={{ ...named, savedName: rule?.name }} />
  )
  return (
    <WithSide
      side={
        channelId !== null && (
          <ChannelSide id={channelId} onOpen={setChannelId} test={test} isUnsaved={isChannelUnsaved} />
        )
      }
      wide
    >
      <Form form={form} label="Rule" className="stack">
        <WithSide side={newChannelPanel} wide>
          {rule === null && !readOnly && !isBrief && <TemplatePicker {...fieldProps} cluster={cluster} />}
          <Panel
            title="Condition"
            note={readOnly ? (denialReason ?? 'Defined in the configuration file') : undefined}
            flush
          >
            {rule?.error && <p className="rule-problem">{rule.error}</p>}
            <div className="rule-sentence">
              <fieldset className="rule-condition" disabled={readOnly}>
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
              </fieldset>
              {channels !== undefined && (
                <NotifyLine
                  channels={channels}
                  rule={named}
                  savedName={rule?.name}
                  choices={form.draft}
                  change={change}
                  onOpen={setChannelId}
                  onAdd={addChannel}
                />
              )}
            </div>
            {deferredDraft.measure.kind === 'changes' && (
              <MatchingChanges cluster={cluster} where={deferredDraft.measure.where} />
            )}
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
                      change({
                        thresholds: draft.thresholds.map((one, at) => (at === index ? { ...one, value } : one)),
                      })
              }
            />
          </Panel>
          {!isBrief && <DetailFields {...fieldProps} namePlaceholder={named.name} savedName={rule?.name} />}
          {rule?.runbook && <RunbookPanel runbook={rule.runbook} />}
          <div className="panel form-bar">
            <FormStatus form={form} />
            {rule !== null && !readOnly && (rule.source !== 'builtin' || rule.modified) && (
              <ConfirmButton
                label={rule.source === 'builtin' ? 'Reset to default' : 'Delete'}
                question={`${rule.source === 'builtin' ? 'Reset' : 'Delete'} the rule ${ruleTitle(rule.name)}?`}
                action={() =>
                  write('deleteAlertRule', { id: rule.id }).then(() => refreshAndLeave(alertsHref(cluster, 'rules')))
                }
              >
                {rule.source === 'builtin' ? 'Your edits are lost.' : 'Its open alerts are closed.'}
              </ConfirmButton>
            )}
            {isBrief ? <Button onClick={() => setBrief(false)}>More options</Button> : <DiscardButton form={form} />}
            <SubmitButton form={form} disabled={readOnly && channelsBodyOf(form.draft) === undefined}>
              Save rule
            </SubmitButton>
          </div>
        </WithSide>
      </Form>
    </WithSide>
  )
}
