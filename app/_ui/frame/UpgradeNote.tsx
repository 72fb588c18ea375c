'use client'

import { useIsOutdated } from '@/app/_client/live/upgrade'
import { StatusMark } from '../StatusMark'

/** Offers a reload after an upgrade. The page never reloads by itself, because a form may have unsaved input. */
export function UpgradeNote() {
  if (!useIsOutdated()) return null
  return (
    <div className="contact-note" data-tone="progress" role="status">
      <StatusMark tone="info" />
      <b>etcdscope was updated.</b>
      <span>This tab still runs the previous version.</span>
      <button type="button" className="link" onClick={() => window.location.reload()}>
        Reload
      </button>
    </div>
  )
}
