'use client'

import { useConfiguration } from '@/app/_client/useConfiguration'
import { StatusMark } from '../StatusMark'

/** Tells admins on every screen that the configuration file is not, or not fully, in effect. */
export function ConfigurationNote() {
  const { error = null, needsRestart = [] } = useConfiguration() ?? {}
  if (error === null && needsRestart.length === 0) return null
  return (
    <div className="contact-note" role="status">
      <StatusMark tone="warn" />
      <b>{error === null ? 'A restart is needed.' : 'The configuration was not reloaded.'}</b>
      <span>
        {error === null
          ? `These settings changed in the file: ${needsRestart.join(', ')}.`
          : `${error} The previous configuration is still in effect.`}
      </span>
    </div>
  )
}
