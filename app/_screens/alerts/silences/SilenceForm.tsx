'use client'

import { useMutation, useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '@/app/_client/api'
import { ApiProblem, problemMessage } from '@/app/_client/apiProblem'
import { serverNowMs } from '@/app/_client/serverClock'
import { useDenialReason, useSession } from '@/app/_client/session'
import { Button } from '@/app/_ui/Button'
import { errorForField, FieldError, FormGroup } from '@/app/_ui/FormParts'
import { Segmented } from '@/app/_ui/Segmented'
import { SidePanel } from '@/app/_ui/SidePanel'
import { TextField } from '@/app/_ui/TextField'
import { TimeInput } from '@/app/_ui/TimeInput'
import type { Silence } from '@/lib/contract'
import { MatcherFields } from '../MatcherFields'
import { WeeklyPeriodFields } from '../WeeklyPeriodFields'
import { ScopeFields } from './ScopeFields'
import {
  bodyOf,
  draftOf,
  newSilence,
  type SilenceDraft,
  silenceDurations,
  withoutPeriod,
  withPeriod,
} from './silenceDraft'

interface SilenceFormProps {
  readonly cluster: string
  /** Null when creating a silence. */
  readonly silence: Silence | null
  readonly labels: Readonly<Record<string, string>>
  readonly onClose: () => void
}

const durationLabels = { '1h': '1 h', '4h': '4 h', '1d': '1 day', '1w': '1 week' } as const
const fields = ['matchers', 'author', 'reason', 'startsAt', 'endsAt', 'schedule']

export function SilenceForm({ cluster, silence, labels, onClose }: SilenceFormProps) {
  const client = useQueryClient()
  const denialReason = useDenialReason('changeSilence')
  const isSignedIn = useSession().data?.user?.name != null
  const [draft, setDraft] = useState<SilenceDraft>(() =>
    silence === null ? newSilence(Object.keys(labels).length === 0 ? { cluster } : labels) : draftOf(silence),
  )
  const change = (part: Partial<SilenceDraft>) => setDraft((before) => ({ ...before, ...part }))
  const done = async () => {
    await client.invalidateQueries({ queryKey: ['alerts'] })
    onClose()
  }
  const save = useMutation({
    mutationFn: () =>
      silence === null
        ? request('createSilence', { body: bodyOf(draft) })
        : request('changeSilence', { id: silence.id, body: bodyOf(draft) }),
    onSuccess: done,
  })
  const end = useMutation({ mutationFn: (id: string) => request('deleteSilence', { id }), onSuccess: done })
  const problem = save.error instanceof ApiProblem ? save.error : null
  const errorOf = (field: string) => errorForField(save.error, field)
  const formError = [save.error, end.error].find(
    (error) => error !== null && !fields.some((field) => errorForField(error, field)),
  )
  const isExpired = silence?.state === 'expired'
  const isRunning =
    silence !== null && !isExpired && (silence.state === 'active' || Date.parse(silence.startsAt) <= serverNowMs())
  const { schedule = [] } = draft
  const submit = (event: FormEvent) => {
    event.preventDefault()
    save.mutate()
  }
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
            {silence !== null && (
              <Button tone="danger" disabled={end.isPending} onClick={() => end.mutate(silence.id)}>
                {isRunning ? 'End now' : 'Delete'}
              </Button>
            )}
            <Button tone="ink" type="submit" form="silence-form" disabled={save.isPending}>
              {silence === null ? 'Silence' : isExpired ? 'Silence again' : 'Save'}
            </Button>
          </div>
        )
      }
    >
      <form id="silence-form" onSubmit={submit}>
        <fieldset className="form" disabled={denialReason !== null}>
          <legend className="visually-hidden">The silence</legend>
          {formError !== undefined && formError !== null && <FieldError>{problemMessage(formError)}</FieldError>}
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
            <MatcherFields
              matchers={draft.matchers}
              invalidField={problem?.parameter ?? null}
              onChange={(matchers) => change({ matchers })}
            />
          </FormGroup>
          <TextField
            label="Reason (required)"
            error={errorOf('reason')}
            maxLength={2000}
            value={draft.reason}
            onText={(text) => change({ reason: text })}
          />
          {!isSignedIn && (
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
              schedule.length === 0
                ? undefined
                : 'Alerts are muted only in these hours. No day selected means every day.'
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
                    onRemove={() => setDraft(withoutPeriod(draft, index))}
                  />
                </div>
              ))}
              <Button icon="plus" onClick={() => setDraft(withPeriod(draft, serverNowMs()))}>
                Add weekly hours
              </Button>
            </div>
          </FormGroup>
        </fieldset>
      </form>
    </SidePanel>
  )
}
