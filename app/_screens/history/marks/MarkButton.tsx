'use client'

import dynamic from 'next/dynamic'
import { type ReactNode, useState } from 'react'
import { useDenialReason } from '@/app/_client/session'
import { Button } from '@/app/_ui/Button'
import type { MarkDialogProps } from './MarkDialog'

const MarkDialog = dynamic(async () => (await import('./MarkDialog')).MarkDialog, { ssr: false })

/** Opens the dialog of a mark. Only an admin sees it. */
export function MarkButton({ children, ...mark }: Omit<MarkDialogProps, 'onClose'> & { children: ReactNode }) {
  const [isOpen, setOpen] = useState(false)
  if (useDenialReason('addCorrection') !== null) return null
  return (
    <>
      <Button onClick={() => setOpen(true)}>{children}</Button>
      {isOpen && <MarkDialog {...mark} onClose={() => setOpen(false)} />}
    </>
  )
}
