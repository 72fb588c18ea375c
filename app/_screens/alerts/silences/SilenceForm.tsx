'use client'

import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { request } from '@/app/_client/api'
import { serverNowMs } from '@/app/_client/serverClock'
import { useDenialReason, useSession } from '@/app/_client/session'
import { writeParams } from '@/app/_client/useUrlState'
import { write } from '@/app/_client/write'
import { Button } from '@/app/_ui/Button'
import { ConfirmButton } from '@/app/_ui/ConfirmButton'
import { FormGroup } from '@/app/_ui/FormParts'
import { DiscardButton, Form, FormStatus, SubmitButton } from '@/app/_ui/form/Form'
import { useDraftForm } from '@/app/_ui/form/useDraftForm'
import { Segmented } from '@/app/_ui/Segmented'
import { SidePanel } from '@/app/_ui/SidePanel'
import { TextField } from '@/app/_ui/TextField'
import { TimeInput } from '@/app/_ui/TimeInput'
import type { Silence } from '@/lib/contract'
import { MatcherFields } from '../MatcherFields'
import { WeeklyPeriodFields } from '../WeeklyPeriodFields'
import { ScopeFields } from './ScopeFields'
import { bodyOf, draftOf, newSilence, silenceDurations, withoutPeriod, withPeriod } from './silenceDraft'

interface SilenceFormProps {
  readonly cluster: string
  /** Null when creating a silence. */
  readonly silence: Silence | null
  readonly labels: Readonly<Record<string, string>>
  readonly onClose: () => void
}

const durationLabels = { '1h': '1 h', '4h': '4 h', '1d': '1 day', '1w': '1 week' } as const

export function SilenceForm({ cluster, silence, labels, onClose }: SilenceFormProps) {
  const client = useQueryClient()
  const denialReason = useDenialReason('changeSilence')
  const user = useSession().data?.user?.name ?? null
  const isExpired = silence?.state === 'expired'
  const done = async () => {
    await client.invalidateQueries({ queryKey: ['alerts'] })
    onClose()
  }
  // Repeating an expired silence creates another one, so that the earlier window stays in the list.
  const [id] = useState(isExpired ? undefined : silence?.id)
  const form = useDraftForm({
    initial: silence === null ? newSilence(Object.keys(labels).length === 0 ? { cluster } : labels) : draftOf(silence),
    stored: id === undefined || isExpired ? undefined : () => request('silence', { id }).then(draftOf),
    send(draft) {
      const body = bodyOf({ ...draft, author: user ?? draft.author })
      return id === undefined || isExpired ? write('createSilence', { body }) : write('changeSilence', { id, body })
    },
    // The saved silence is among the active ones.
    onSaved: () => done().then(() => writeParams({ show: null }, 'replace')),
  })
  const { draft, change, errorOf } = form
  const isRunning =
    silence !== null && !isExpired && (silence.state === 'active' || Date.parse(silence.startsAt) <= serverNowMs())
  const { schedule = [] } = draft
  return (
    <SidePanel
      title={silence === null ? 'New silence' : isExpired ? 'Expired silence' : 'Silence'}
      label="Silence"
      onClose={onClose}
      foot={
        denialReason !== null ? (
          <p>{denialReason}</p>
        ) : (
          <div className="form-foot">
            <FormStatus form={form} />
            {silence !== null && (
              <ConfirmButton
                // A question about ending must not turn into one about deleting while it is open.
                key={`${isRunning}`}
                label={isRunning ? 'End now' : 'Delete'}
                question={isRunning ? 'End this silence?' : 'Delete this silence?'}
                action={() =>
                  write('deleteSilence', { id: silence.id, keep: isRunning ? 'true' : undefined }).then(done)
                }
              >
                {isRunning
                  ? 'Alerts that it mutes are sent at once. It stays among the expired silences.'
                  : 'It is removed from the list.'}
              </ConfirmButton>
            )}
            <DiscardButton form={form} />
            <SubmitButton form={form}>
              {silence === null ? 'Silence' : isExpired ? 'Silence again' : 'Save'}
            </SubmitButton>
          </div>
        )
      }
    >
      <Form form={form} label="Silence" disabled={denialReason !== null}>
        {silence === null && (
          <ScopeFields
            cluster={cluster}
            labels={labels}
            matchers={draft.matchers}
            onChange={(matchers) => change({ matchers })}
          />
        )}
        <FormGroup
          label="Alerts with these labels"
          hint="All labels must match. A pattern must match the entire value."
          error={errorOf('matchers')}
        >
          <MatcherFields matchers={draft.matchers} errorOf={errorOf} onChange={(matchers) => change({ matchers })} />
        </FormGroup>
        <TextField
          label="Reason (required)"
          error={errorOf('reason')}
          maxLength={2000}
          value={draft.reason}
          onText={(text) => change({ reason: text })}
        />
        {user === null && (
          <TextField
            label="Your name (required)"
            error={errorOf('author')}
            maxLength={120}
            value={draft.author}
            onText={(text) => change({ author: text })}
          />
        )}
        <FormGroup label="For" error={errorOf('endsAt')} hint="Alerts that are still firing afterwards are sent.">
          <Segmented
            label="Duration"
            value={draft.lasts}
            options={[
              ...silenceDurations.map((value) => ({ value, label: durationLabels[value] })),
              { value: 'until', label: 'until' },
            ]}
            onChange={(lasts) => change({ lasts })}
          />
          {draft.lasts === 'until' && (
            <TimeInput
              label="Until"
              isRequired
              isInvalid={errorOf('endsAt') !== null}
              value={draft.until}
              onChange={(until) => change({ until })}
            />
          )}
        </FormGroup>
        <FormGroup label="From" hint="Leave empty to start now." error={errorOf('startsAt')}>
          <TimeInput
            label="From"
            isInvalid={errorOf('startsAt') !== null}
            value={draft.starts}
            onChange={(starts) => change({ starts })}
          />
        </FormGroup>
        <FormGroup
          label="Repeat weekly"
          error={errorOf('schedule')}
          hint={
            schedule.length === 0 ? undefined : 'Alerts are muted only in these hours. No day selected means every day.'
          }
        >
          <div className="form-lines">
            {schedule.map((period, index) => (
              <div className="form-group" key={index}>
                <WeeklyPeriodFields
                  label="Silent"
                  period={period}
                  isInvalid={(field) => errorOf(`schedule.${index}.${field}`) !== null}
                  onChange={(part) => change({ schedule: schedule.with(index, { ...period, ...part }) })}
                  onRemove={() => change(withoutPeriod(draft, index))}
                />
              </div>
            ))}
            <Button icon="plus" onClick={() => change(withPeriod(draft, serverNowMs()))}>
              Add weekly hours
            </Button>
          </div>
        </FormGroup>
      </Form>
    </SidePanel>
  )
}
