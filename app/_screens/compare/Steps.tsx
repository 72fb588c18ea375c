'use client'

import type { ReactNode } from 'react'
import { Button } from '@/app/_ui/Button'
import { CopyButton } from '@/app/_ui/CopyButton'

interface StepsProps {
  /** Null if the rollback needs no file. */
  readonly onDownload: (() => void) | null
  /** True if the command does not read the file. */
  readonly isFileOptional?: boolean
  /** Empty if there is nothing to run. */
  readonly command: string
  /** Names the cluster that the command acts on. */
  readonly targetNote: string | undefined
  /** Replaces the file and the command. */
  readonly offer?: ReactNode
  readonly children: ReactNode
}

/** Lays out the steps of the rollback dialog: review, download and apply. */
export function Steps({ onDownload, isFileOptional = false, command, targetNote, offer, children }: StepsProps) {
  const needsFile = onDownload !== null && !isFileOptional
  return (
    <div className="roll-back-steps">
      <h3>1. Review what changes</h3>
      <div className="roll-back-review">{children}</div>
      {offer}
      {!offer && needsFile && (
        <>
          <h3>2. Download the file</h3>
          <Button icon="download" tone="ink" onClick={onDownload}>
            Download
          </Button>
        </>
      )}
      {!offer && command !== '' && (
        <>
          <h3>{needsFile ? '3. Read the file, then apply it' : '2. Run the command'}</h3>
          <p>
            {targetNote}
            {isFileOptional && ' A patch fails if one of its fields has changed since this preview.'}
          </p>
          <pre>{command}</pre>
          <div className="roll-back-actions">
            <CopyButton label="Copy command" text={() => command} />
            {onDownload !== null && isFileOptional && (
              <Button icon="download" onClick={onDownload}>
                Download the manifest
              </Button>
            )}
          </div>
        </>
      )}
      <p className="dim">etcdscope never writes to the cluster.</p>
    </div>
  )
}
