'use client'

import { type ReactNode, useState } from 'react'
import { CopyButton } from '@/app/_ui/CopyButton'
import { WithCode } from '@/app/_ui/WithCode'
import type { RecoveryStep } from '@/lib/contract'
import './maintenance.css'

export interface ListedProcedure {
  readonly id: string
  readonly summary: ReactNode
  readonly intro: ReactNode
  readonly steps: readonly RecoveryStep[]
}

/** Keeps the procedure that is open, not its ID. Its steps must not change or vanish while the operator runs them. */
export const useOpenProcedure = () => useState<ListedProcedure | null>(null)

interface Props {
  readonly procedures: readonly ListedProcedure[]
  readonly open: ListedProcedure | null
  readonly onOpen: (procedure: ListedProcedure | null) => void
}

/** Procedures of which one can be open. */
export function ProcedureList({ procedures, open, onOpen }: Props) {
  const isListed = open === null || procedures.some(({ id }) => id === open.id)
  const shown = isListed
    ? procedures.map((one) => (one.id === open?.id ? { ...open, summary: one.summary } : one))
    : [open, ...procedures]
  return shown.map((procedure) => (
    <details
      key={procedure.id}
      open={procedure.id === open?.id}
      onToggle={({ currentTarget }) => {
        if (currentTarget.open) onOpen(procedure)
        else if (procedure.id === open?.id) onOpen(null)
      }}
    >
      <summary>{procedure.summary}</summary>
      {procedure.id === open?.id && (
        <>
          {procedure.intro}
          <Steps steps={procedure.steps} />
        </>
      )}
    </details>
  ))
}

export function Steps({ steps }: { steps: readonly RecoveryStep[] }) {
  return (
    <ol>
      {steps.map(({ text, command }) => (
        <li key={text}>
          <WithCode text={text} />
          {command !== undefined && (
            <div className="maintenance-command">
              <code>{command}</code>
              <CopyButton label="Copy" text={() => command} />
            </div>
          )}
        </li>
      ))}
    </ol>
  )
}

export const Lines = ({ lines }: { lines: readonly string[] }) => (
  <ul>
    {[...new Set(lines)].map((line) => (
      <li key={line}>
        <WithCode text={line} />
      </li>
    ))}
  </ul>
)
