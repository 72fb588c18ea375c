'use client'

import type { ReactNode } from 'react'
import { type Input, request } from '@/app/_client/api'
import { useUnsealing } from '@/app/_client/useUnsealing'
import { Button } from '@/app/_ui/Button'
import type { DiffResponse, ResponseOf } from '@/lib/contract'
import { placeholderPattern } from '@/lib/core/text/placeholderText'
import './revealDiff.css'

interface Revealed {
  /** The diff with its credentials, while they are shown. */
  readonly revealed: ResponseOf<'diff'> | undefined
  /** The button that shows or hides them. It is null for users who may not, and if nothing is sealed. */
  readonly control: ReactNode
}

/** Lets an admin see the sealed credentials of both sides. `diff` is the response to `input`, if it is on screen. */
export function useRevealedDiff(input: Input<'diff'>, diff: DiffResponse | undefined): Revealed {
  // On a live page, the two points advance although the versions stay the same.
  const subject = { ...input, from: diff?.from.revision, to: diff?.to.revision }
  const unsealing = useUnsealing(subject, () => request('diff', { ...input, unseal: 'true' }))
  const { isAllowed, isPending, error, opened, open, close } = unsealing
  if (!isAllowed || !diff?.sealed) return { revealed: undefined, control: null }
  const control = (
    <div className="reveal-diff">
      <Button disabled={isPending} onClick={opened ? close : () => open()}>
        {opened ? 'Hide credentials' : 'Show credentials'}
      </Button>
      <span role="status">{error?.message ?? noteOf(opened)}</span>
    </div>
  )
  return { revealed: opened, control }
}

function noteOf(opened: DiffResponse | undefined): string {
  if (opened === undefined) return 'This is recorded in the operator log.'
  return opened.sealed
    ? 'A version was sealed with another secret key. If you have it, add it to ETCDSCOPE_SECRET_KEY.'
    : 'The sealed values are shown in clear text.'
}

const changedPlaceholder = new RegExp(`^[-+].*${placeholderPattern}`, 'm')

/** A list of fields shows only what differs, so an unchanged credential needs no button there. */
export const ifPlaceholderDiffers = (diff: DiffResponse | undefined): DiffResponse | undefined =>
  diff?.incomparable || changedPlaceholder.test(diff?.unified ?? '') ? diff : undefined
