'use client'

import dynamic from 'next/dynamic'
import { type KeyboardEvent, useRef, useState } from 'react'
import { CaveatScope } from '@/app/_client/caveats'
import { Button, IconButton } from '@/app/_ui/Button'
import { ScopeCaveats } from '@/app/_ui/Caveats'
import { ChooseRevision } from '@/app/_ui/RevisionChoice'
import type { RollBackTarget } from './RollBackSteps'
import './rollBack.css'

const RollBackSteps = dynamic(async () => (await import('./RollBackSteps')).RollBackSteps, { ssr: false })

/** A button that opens the rollback dialog. `when` is the point in time for the dialog's title, such as "14:02:11". An undo has none. */
export function RollBack({
  when,
  isPrimary = true,
  ...target
}: RollBackTarget & { readonly when?: string; readonly isPrimary?: boolean }) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [isOpen, setOpen] = useState(false)
  // A time among changes that were not observed needs the choice of a revision.
  const [revision, setRevision] = useState<string | null>(null)
  const open = () => {
    setRevision(null)
    setOpen(true)
    dialog.current?.showModal()
  }
  const closeOnEscape = (event: KeyboardEvent) => {
    if (event.key !== 'Escape') return
    // Otherwise, the key also closes the side panel that contains the dialog.
    event.preventDefault()
    dialog.current?.close()
  }
  return (
    <>
      <Button {...(isPrimary && { tone: 'ink' })} onClick={open}>
        Roll back…
      </Button>
      <dialog
        ref={dialog}
        className="roll-back"
        aria-label="Roll back"
        onKeyDown={closeOnEscape}
        onClose={() => setOpen(false)}
      >
        <div className="panel-head">
          <h2>
            {when === undefined
              ? `Undo this ${'isWholeOperation' in target ? 'operation' : 'change'}`
              : `Roll back to ${revision === null ? when : `revision ${revision}`}`}{' '}
            in {target.cluster}
          </h2>
          <div className="panel-actions">
            <IconButton icon="x" label="Close" onClick={() => dialog.current?.close()} />
          </div>
        </div>
        {isOpen && (
          <ChooseRevision value={setRevision}>
            <CaveatScope>
              <ScopeCaveats />
              <RollBackSteps {...target} at={revision ?? target.at} />
            </CaveatScope>
          </ChooseRevision>
        )}
      </dialog>
    </>
  )
}
