'use client'

import { type UseQueryResult, useMutation, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { Button } from '@/app/_ui/Button'
import type { RetentionPolicy, RetentionPreview } from '@/lib/contract'
import { previewSentence } from './prepareRetention'

export interface SaveRetentionProps {
  readonly cluster: string
  readonly draft: RetentionPolicy
  readonly changed: boolean
  readonly preview: UseQueryResult<RetentionPreview>
  readonly onDiscard: () => void
}

/** Previews and saves a draft policy. Asks for confirmation if it removes changes, because that cannot be undone. */
export function SaveRetention({ cluster, draft, changed, preview, onDiscard }: SaveRetentionProps) {
  const client = useQueryClient()
  const [asked, setAsked] = useState<RetentionPolicy | null>(null)
  const save = useMutation({
    mutationFn: () => request('setRetention', { cluster, body: draft }),
    onSuccess: (answer) => client.setQueryData(['retention', cluster], answer),
  })
  if (!changed) return <p className="mid">Change a retention period to preview how much space it frees.</p>
  const told = preview.isPlaceholderData ? undefined : preview.data
  const removes = told !== undefined && told.changes > 0
  const confirming = asked === draft && removes
  return (
    <div className="retention-save">
      <p role="status">
        {told === undefined
          ? preview.isError
            ? problemMessage(preview.error)
            : 'Estimating the space to free …'
          : `${previewSentence(told)}${told.note === null ? '' : ` ${told.note}`}`}
        {confirming && ' This cannot be undone.'}
      </p>
      <div className="retention-buttons">
        <Button onClick={onDiscard}>Discard</Button>
        {confirming ? (
          <Button tone="danger" disabled={save.isPending} onClick={() => save.mutate()}>
            Save and remove
          </Button>
        ) : (
          <Button
            tone="ink"
            disabled={told === undefined || save.isPending}
            onClick={() => (removes ? setAsked(draft) : save.mutate())}
          >
            Save
          </Button>
        )}
      </div>
      {save.isError && (
        <p className="form-error" role="alert">
          {problemMessage(save.error)}
        </p>
      )}
    </div>
  )
}
