'use client'

import { type UseQueryResult, useMutation, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { apiQuery } from '@/app/_client/useApi'
import { Button } from '@/app/_ui/Button'
import type { RetentionPolicy, RetentionPreview } from '@/lib/contract'
import { describeRetentionPreview } from './prepareRetention'

export interface SaveRetentionProps {
  readonly cluster: string
  readonly draft: RetentionPolicy
  readonly changed: boolean
  readonly preview: UseQueryResult<RetentionPreview>
  readonly onDiscard: () => void
}

/** Previews and saves a draft policy. If the policy would remove changes, which is permanent, the user must confirm. */
export function SaveRetention({ cluster, draft, changed, preview, onDiscard }: SaveRetentionProps) {
  const client = useQueryClient()
  const [draftToConfirm, setDraftToConfirm] = useState<RetentionPolicy | null>(null)
  const save = useMutation({
    mutationFn: () => request('setRetention', { cluster, body: draft }),
    onSuccess: (response) => client.setQueryData(apiQuery('retention', { cluster }).queryKey, response),
  })
  if (!changed) return <p className="mid">Change a retention period to preview how much space it frees.</p>
  const estimate = preview.isPlaceholderData ? undefined : preview.data
  const removes = estimate !== undefined && estimate.changes > 0
  const confirming = draftToConfirm === draft && removes
  return (
    <div className="retention-save">
      <p role="status">
        {estimate === undefined
          ? preview.isError
            ? problemMessage(preview.error)
            : 'Estimating the space to free …'
          : `${describeRetentionPreview(estimate)}${estimate.note === null ? '' : ` ${estimate.note}`}`}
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
            disabled={estimate === undefined || save.isPending}
            onClick={() => (removes ? setDraftToConfirm(draft) : save.mutate())}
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
