'use client'

import { useConfiguration } from '@/app/_client/useConfiguration'
import { screenHref } from '@/lib/contract/plain'
import { StatusMark } from '../StatusMark'

/** Tells admins on every screen that a database keeps growing until they name a retention period. */
export function UndecidedRetentionNote() {
  const [first, ...others] = useConfiguration()?.undecidedRetention ?? []
  if (first === undefined) return null
  const more = others.length === 0 ? '' : ` and ${others.length} more`
  return (
    <div className="contact-note" role="status">
      <StatusMark tone="warn" />
      <b>Retention needs a decision.</b>
      <span>
        The routine changes of {first.cluster}
        {more} are kept for longer than the defaults.{' '}
        <a className="link link-in-text" href={screenHref(first.cluster, 'settings')}>
          See what to set
        </a>
      </span>
    </div>
  )
}
