'use client'

import type { ReactNode } from 'react'
import { Button } from '@/app/_ui/Button'
import { CopyButton } from '@/app/_ui/CopyButton'

interface StepsProps {
  /** Null if the rollback needs no file. */
  readonly onDownload: (() => void) | null
  /** Empty if there is nothing to run. */
  readonly command: string
  /** Names the cluster that the command acts on. */
  readonly targetNote: string | undefined
  readonly children: ReactNode
}

/** Lays out the steps of the rollback dialog: review, download and apply. */
export function Steps({ onDownload, command, targetNote, children }: StepsProps) {
  return (
    <div className="roll-back-steps">
      <h3>1. Review what changes</h3>
      <div className="roll-back-review">{children}</div>
      {onDownload !== null && (
        <>
          <h3>2. Download the file</h3>
          <Button icon="download" tone="ink" onClick={onDownload}>
            Download
          </Button>
        </>
      )}
      {command !== '' && (
        <>
          <h3>{onDownload === null ? '2. Run the command' : '3. Read the file, then apply it'}</h3>
          <p>{targetNote}</p>
          <pre>{command}</pre>
          <CopyButton label="Copy command" text={() => command} />
        </>
      )}
      <p className="dim">etcdscope never writes to the cluster.</p>
    </div>
  )
}
