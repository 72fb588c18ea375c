'use client'

import { type ReactNode, useState } from 'react'

interface MoreFieldsProps {
  readonly title: string
  readonly needsAttention: boolean
  readonly children: ReactNode
}

/** A collapsed section of a form. It opens when one of its fields needs attention, and only the user closes it. */
export function MoreFields({ title, needsAttention, children }: MoreFieldsProps) {
  const [isOpen, setOpen] = useState(false)
  return (
    <details
      className="form-more"
      open={isOpen || needsAttention}
      onToggle={(event) => setOpen(event.currentTarget.open)}
    >
      <summary>{title}</summary>
      <div className="form">{children}</div>
    </details>
  )
}
