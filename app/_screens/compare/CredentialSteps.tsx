'use client'

import type { Unsealing } from '@/app/_client/useUnsealing'
import { Button } from '@/app/_ui/Button'

/** The parts of the rollback dialog with which an admin includes sealed credentials, or leaves them out. */

interface OfferProps {
  readonly unsealing: Pick<Unsealing<unknown>, 'isPending' | 'error'>
  /** False if the commands contain their patches. */
  readonly needsFile: boolean
  readonly onAccept: () => void
  readonly onDecline: () => void
}

/** Takes the place of a file and commands that would not restore everything. */
export function CredentialOffer({ unsealing: { isPending, error }, needsFile, onAccept, onDecline }: OfferProps) {
  return (
    <>
      <h3>2. {needsFile ? 'Download the file' : 'Get the command'}</h3>
      <p>
        It has the credentials in clear text, and the operator log records that you opened them. You then see the full
        review and the command.
      </p>
      <div className="roll-back-actions">
        <Button icon={needsFile ? 'download' : undefined} tone="ink" disabled={isPending} onClick={onAccept}>
          {needsFile ? 'Download with credentials' : 'Show the command with credentials'}
        </Button>
        <Button onClick={onDecline}>Continue without them</Button>
      </div>
      {error !== null && <p role="alert">{error.message}</p>}
    </>
  )
}

/** Switches between the rollback with credentials and the one without. */
export function CredentialSwitch({ unsealing, onLeaveOut }: { unsealing: Unsealing<unknown>; onLeaveOut: () => void }) {
  const { isAllowed, isPending, error, opened, open, close } = unsealing
  if (!isAllowed) return null
  const isOn = opened !== undefined
  const leaveOut = () => {
    onLeaveOut()
    close()
  }
  return (
    <div className="roll-back-actions">
      <Button disabled={isPending} onClick={isOn ? leaveOut : () => open()}>
        {isOn ? 'Leave out credentials' : 'Include sealed credentials'}
      </Button>
      <span className="mid">
        {isOn ? 'The file and the commands can contain credentials.' : 'This is recorded in the operator log.'}
      </span>
      {error !== null && <p role="alert">{error.message}</p>}
    </div>
  )
}
