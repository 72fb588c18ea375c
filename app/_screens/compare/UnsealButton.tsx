'use client'

import { useMayUnseal } from '@/app/_client/session'
import { Button } from '@/app/_ui/Button'

/** Lets an admin prepare a rollback again with its sealed credentials. */
export function UnsealButton({ isOn, onChange }: { isOn: boolean; onChange: (isOn: boolean) => void }) {
  if (!useMayUnseal()) return null
  return (
    <p>
      <Button onClick={() => onChange(!isOn)}>{isOn ? 'Leave out credentials' : 'Include sealed credentials'}</Button>{' '}
      <span className="mid">
        {isOn ? 'The file and the commands can now contain credentials.' : 'This is recorded in the operator log.'}
      </span>
    </p>
  )
}
