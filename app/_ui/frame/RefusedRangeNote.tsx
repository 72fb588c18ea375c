'use client'

import { useSearchParams } from 'next/navigation'
import { hasRefusedRange } from '@/app/_client/urlState'
import { StatusMark } from '../StatusMark'

export function RefusedRangeNote() {
  if (!hasRefusedRange(useSearchParams())) return null
  return (
    <div className="contact-note" data-tone="progress" role="status">
      <StatusMark tone="info" />
      <b>The time range of this link cannot be shown.</b>
      <span>A range must cover between one second and five years. The page shows another one.</span>
    </div>
  )
}
