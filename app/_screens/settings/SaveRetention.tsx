'use client'

import type { UseQueryResult } from '@tanstack/react-query'
import { problemMessage } from '@/app/_client/apiProblem'
import { Button } from '@/app/_ui/Button'
import { ConfirmButton } from '@/app/_ui/ConfirmButton'
import { DiscardButton, FormStatus, SubmitButton } from '@/app/_ui/form/Form'
import type { DraftForm } from '@/app/_ui/form/useDraftForm'
import type { RetentionPolicy, RetentionPreview } from '@/lib/contract'
import { describeRetentionPreview } from './prepareRetention'

export interface SaveRetentionProps {
  readonly form: DraftForm<RetentionPolicy>
  readonly preview: UseQueryResult<RetentionPreview>
  /** Set if saving the policy as it is would settle a question. */
  readonly undecidedText: string | null
}

/** Previews and saves a draft policy. If the policy would remove changes, which is permanent, the user must confirm. */
export function SaveRetention({ form, preview, undecidedText }: SaveRetentionProps) {
  const estimate = preview.isPlaceholderData ? undefined : preview.data
  const text =
    estimate === undefined
      ? preview.isError
        ? problemMessage(preview.error)
        : 'Estimating the space to free …'
      : `${describeRetentionPreview(estimate)}${estimate.note === null ? '' : ` ${estimate.note}`}`
  return (
    <div className="retention-save">
      {form.isChanged ? (
        <p role="status">{text}</p>
      ) : (
        <p className="mid">{undecidedText ?? 'Change a retention period to preview how much space it frees.'}</p>
      )}
      {!form.isChanged && undecidedText !== null && <Button onClick={form.submit}>Keep these periods</Button>}
      {form.isChanged && (
        <div className="retention-buttons">
          <DiscardButton form={form} />
          {estimate !== undefined && estimate.changes > 0 ? (
            <ConfirmButton label="Save and remove" question="Remove these changes?" action={form.submit}>
              {text} This cannot be undone.
            </ConfirmButton>
          ) : (
            <SubmitButton form={form} disabled={estimate === undefined}>
              Save
            </SubmitButton>
          )}
        </div>
      )}
      <FormStatus form={form} />
    </div>
  )
}
