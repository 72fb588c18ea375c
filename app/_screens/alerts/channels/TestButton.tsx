'use client'

import { useMutation, useQueryClient } from '@tanstack/react-query'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { formatDuration } from '@/app/_client/format'
import { Button } from '@/app/_ui/Button'
import { Status } from '@/app/_ui/StatusMark'
import type { Channel } from '@/lib/contract'

export function TestButton({ channel, compact = false }: { channel: Channel; compact?: boolean }) {
  const client = useQueryClient()
  const test = useMutation({
    mutationFn: () => request('testChannel', { id: channel.id }),
    onSettled: () => client.invalidateQueries({ queryKey: ['alerts', '*', 'channels'] }),
  })
  const result = test.data
  // The channel's state already shows the error of a failed test.
  const detail =
    !compact && result?.ok === false && channel.health.lastError === result.detail ? 'The test failed.' : result?.detail
  const message =
    result !== undefined
      ? `${detail} ${formatDuration(result.tookMs)}`
      : test.isError
        ? problemMessage(test.error)
        : null
  const tone = result?.ok === true ? ('ok' as const) : ('critical' as const)
  return (
    <>
      <Button
        disabled={test.isPending}
        aria-label={`Send a test to ${channel.name}`}
        title={message ?? undefined}
        onClick={() => test.mutate()}
      >
        {test.isPending ? 'Sending' : compact ? 'Test' : 'Send a test'}
      </Button>
      {message !== null && (
        <span className={compact ? 'visually-hidden' : 'test-answer'} role="status">
          <Status tone={tone}>{message}</Status>
        </span>
      )}
    </>
  )
}
