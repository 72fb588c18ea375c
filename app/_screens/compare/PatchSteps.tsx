'use client'

import { Button } from '@/app/_ui/Button'
import { CopyButton } from '@/app/_ui/CopyButton'
import { saveFile } from '@/app/_ui/SaveButton'
import type { RollbackResponse } from '@/lib/contract'
import { patchConflictText } from '@/lib/format/patchConflict'
import { AdviceList } from './AdviceList'

interface PatchProps {
  readonly patch: NonNullable<RollbackResponse['patch']>
  readonly targetNote: string | undefined
  /** True if the whole rollback undoes nothing else, as far as it is recorded. */
  readonly hasSameResult: boolean
}

/** Offers the patch that undoes one change, as an alternative to the whole rollback. */
export function PatchSteps({ patch, targetNote, hasSameResult }: PatchProps) {
  const { revision, summary, file, command } = patch
  if (file === null || command === null) return <p className="mid">{patchConflictText(patch)}</p>
  return (
    <details className="roll-back-patch">
      <summary>
        {hasSameResult ? (
          'If the object can change before you apply this, use a patch instead'
        ) : (
          <>
            Undo only revision {revision} instead: <b>{summary}</b>
          </>
        )}
      </summary>
      <p>
        This patch keeps all later changes. It fails if one of its fields has changed again. Skip the steps below if you
        use it.
      </p>
      <AdviceList label="Advice for the patch" advice={patch.advice} />
      <pre>{file.text}</pre>
      <Button icon="download" onClick={() => saveFile(file.name, file.text)}>
        Download the patch
      </Button>
      <p>{targetNote}</p>
      <pre>{command}</pre>
      <CopyButton label="Copy the patch command" text={() => command} />
    </details>
  )
}
