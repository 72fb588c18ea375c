'use client'

import { useQueryClient } from '@tanstack/react-query'
import { type RefObject, useEffect, useRef } from 'react'
import { request } from '@/app/_client/api'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { write } from '@/app/_client/write'
import { ConfirmButton } from '@/app/_ui/ConfirmButton'
import { DiscardButton, Form, FormStatus, SubmitButton } from '@/app/_ui/form/Form'
import { useDraftForm } from '@/app/_ui/form/useDraftForm'
import { SidePanel } from '@/app/_ui/SidePanel'
import { Status } from '@/app/_ui/StatusMark'
import type { Channel } from '@/lib/contract'
import { ChannelFields } from './ChannelFields'
import { channelState, deliveryProblemText, lastSentText } from './channelColumns'
import { bodyOf, type ChannelDraft, draftOf, newChannel } from './channelDraft'
import { type ChannelTest, TestButton } from './TestButton'

interface ChannelFormProps {
  /** Null when creating a channel. */
  readonly channel: Channel | null
  readonly test: ChannelTest
  readonly isUnsaved: RefObject<boolean> | undefined
  readonly onClose: () => void
  readonly onCreated: (id: string) => void
}

export function ChannelForm({ channel, test, isUnsaved, onClose, onCreated }: ChannelFormProps) {
  const client = useQueryClient()
  const { nowMs } = useRange()
  const refresh = () => client.invalidateQueries({ queryKey: ['alerts', '*', 'channels'] })
  const testsNext = useRef(false)
  const form = useDraftForm<ChannelDraft, Channel>({
    initial: channel === null ? newChannel : draftOf(channel),
    stored: channel === null ? undefined : () => request('channel', { id: channel.id }).then(draftOf),
    send: (draft) =>
      channel === null
        ? write('createChannel', { body: bodyOf(draft) })
        : write('changeChannel', { id: channel.id, body: bodyOf(draft) }),
    // Entered secrets do not stay in the page.
    draftOf,
    async onSaved({ id }) {
      test.reset()
      await refresh()
      if (channel === null) onCreated(id)
      else if (testsNext.current) test.mutate(id)
    },
  })
  const { draft, change, errorOf } = form
  useEffect(() => {
    if (isUnsaved === undefined) return
    isUnsaved.current = form.isChanged
    return () => {
      isUnsaved.current = false
    }
  }, [isUnsaved, form.isChanged])
  const denialReason = useDenialReason('changeChannel')
  const readOnly = denialReason !== null || (channel?.readOnly ?? false)
  const chooseTest = (tests: boolean) => () => {
    testsNext.current = tests
  }
  return (
    <SidePanel
      title={channel === null ? 'New channel' : channel.name}
      label="Channel"
      onClose={onClose}
      foot={
        <div className="form-foot">
          <FormStatus form={form} />
          {/* Enter presses the first submit button. */}
          <SubmitButton form={form} className="order-last" disabled={readOnly} onClick={chooseTest(false)}>
            {channel === null ? 'Create' : 'Save'}
          </SubmitButton>
          {/* A save refuses to move a stored secret to another receiver, so a test of new values saves them first. */}
          {channel !== null && form.isChanged && (
            <SubmitButton form={form} tone="plain" onClick={chooseTest(true)}>
              Save and test
            </SubmitButton>
          )}
          {channel !== null && !form.isChanged && denialReason === null && <TestButton channel={channel} test={test} />}
          {channel !== null && !readOnly && (
            <ConfirmButton
              label="Delete"
              question={`Delete the channel ${channel.name}?`}
              action={() => write('deleteChannel', { id: channel.id }).then(refresh).then(onClose)}
            >
              Its secrets and its waiting messages are deleted too.
            </ConfirmButton>
          )}
          {form.isChanged && <DiscardButton form={form} />}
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
      <Form form={form} label="Channel" disabled={readOnly}>
        <ChannelFields draft={draft} change={change} errorOf={errorOf} channel={channel} />
      </Form>
    </SidePanel>
  )
}
