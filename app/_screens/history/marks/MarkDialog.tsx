'use client'

import { useQueryClient } from '@tanstack/react-query'
import { Dialog } from 'radix-ui'
import { useState } from 'react'
import { problemMessage } from '@/app/_client/apiProblem'
import { showLine } from '@/app/_client/keyName'
import { useApi } from '@/app/_client/useApi'
import { useAction, write } from '@/app/_client/write'
import { Button } from '@/app/_ui/Button'
import { CopyButton } from '@/app/_ui/CopyButton'
import { FieldError } from '@/app/_ui/FormParts'
import { Select } from '@/app/_ui/Select'
import { LoadingState } from '@/app/_ui/States'
import type { Correction, ResponseOf } from '@/lib/contract'
import { ruleTitle } from '@/lib/format/ruleTitle'
import './marks.css'

export interface MarkDialogProps {
  readonly cluster: string
  readonly kind: Correction['kind']
  /** The author, or the prefixes to choose from, with the likeliest first. */
  readonly values: readonly string[]
  /** Set if the author is only a field manager, which several people can share. */
  readonly isClient?: boolean
  readonly onClose: () => void
}

const meanings = { automation: 'automation', notConfiguration: 'not configuration' }

const effects = {
  automation:
    'Its changes are left out of People, the changes by people in the summary, and Drift. An export of People or of edits follows the list, and names the mark. Rollbacks do not change.',
  notConfiguration:
    'All its writes, including edits by hand, are left out of History, the overview and the summary. Show noise, a search and exports still have them. Rollbacks do not change.',
}

/** Says what a mark changes, and sets or removes it. For a cluster from a file, it shows the lines instead. */
export function MarkDialog({ cluster, kind, values, isClient = false, onClose }: MarkDialogProps) {
  const client = useQueryClient()
  const [value, setValue] = useState(values[0] ?? '')
  const query = useApi('previewCorrection', { cluster, kind, value }, { isAuxiliary: true })
  const preview = query.isFetching ? undefined : query.data
  const isMarked = preview?.isMarked === true
  const saving = useAction({
    mutationFn: () =>
      isMarked
        ? write('removeCorrection', { cluster, kind, value })
        : write('addCorrection', { cluster, body: { kind, value } }),
    onSuccess() {
      onClose()
      // Loaded pages of lists would keep the rows that the mark removes.
      void client.resetQueries({ queryKey: ['changes'] })
      void client.invalidateQueries()
    },
  })
  const error = saving.error ?? query.error
  return (
    <Dialog.Root open onOpenChange={onClose}>
      <Dialog.Portal>
        <Dialog.Overlay className="scrim" />
        <Dialog.Content
          className="confirm-dialog form mark-dialog"
          // The row or the side panel that contains the dialog would react too.
          onClick={(event) => event.stopPropagation()}
          onKeyDown={(event) => event.stopPropagation()}
        >
          <Dialog.Title>
            {isMarked ? 'Stop treating' : 'Mark'} <span className="mono">{showLine(value)}</span> as {meanings[kind]}?
          </Dialog.Title>
          {values.length > 1 && (
            <Select
              label="Prefix"
              value={value}
              options={values.map((one) => ({ value: one, label: showLine(one) }))}
              onChange={setValue}
            />
          )}
          <Dialog.Description>
            {isMarked ? 'Lists and rules will have its changes again.' : effects[kind]} This applies to the past too,
            and to everyone who uses {cluster}. Every write is still recorded, and kept for as long as before.
            {isClient && !isMarked && ' No user is known, so the mark covers everyone who uses this client.'}
          </Dialog.Description>
          {preview === undefined ? !query.isError && <LoadingState /> : <Consequences {...{ cluster, preview }} />}
          {error !== null && <FieldError>{problemMessage(error)}</FieldError>}
          <div className="form-row justify-end">
            <Dialog.Close asChild>
              <Button>{preview?.manual ? 'Close' : 'Cancel'}</Button>
            </Dialog.Close>
            {preview?.manual === null && (
              <Button tone="ink" aria-busy={saving.isPending} onClick={() => saving.mutate()}>
                {isMarked ? 'Undo the mark' : 'Mark'}
              </Button>
            )}
          </div>
        </Dialog.Content>
      </Dialog.Portal>
    </Dialog.Root>
  )
}

function Consequences({ cluster, preview }: { cluster: string; preview: ResponseOf<'previewCorrection'> }) {
  const { rules, manual, isMarked } = preview
  return (
    <>
      {rules.length === 0 ? (
        <p>No alert rule is affected.</p>
      ) : (
        <div>
          <p>{isMarked ? 'These alert rules can report more:' : 'These alert rules can report less:'}</p>
          <ul>
            {rules.map(({ id, name, isEnabled }) => (
              <li key={id}>
                {ruleTitle(name)}
                {!isEnabled && ' (disabled)'}
              </li>
            ))}
          </ul>
        </div>
      )}
      {manual !== null && (
        <div>
          <p>
            {cluster} was not connected here. Put these lines in its entry in{' '}
            {manual.file === null ? 'a configuration file' : <span className="mono">{manual.file}</span>}, in place of
            any earlier <span className="mono">corrections</span>:
          </p>
          <pre>{manual.lines}</pre>
          <CopyButton label="Copy lines" text={() => manual.lines} />
        </div>
      )}
    </>
  )
}
