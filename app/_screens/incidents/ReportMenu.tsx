'use client'

import { endpointHref, type Input } from '@/app/_client/api'
import { useDenialReason } from '@/app/_client/session'
import { Button } from '@/app/_ui/Button'
import { Menu, MenuItem } from '@/app/_ui/Menu'
import { download } from '@/app/_ui/SaveButton'
import { useCopyMarkdown } from '@/app/_ui/useCopyMarkdown'

/** Copies or downloads the report of an incident or a time range. */
export function ReportMenu({ of }: { of: Omit<Input<'report'>, 'mask' | 'format'> }) {
  const { copy, feedback } = useCopyMarkdown('report', { ...of, format: 'markdown' })
  // The file has etcd's members and metrics.
  const seesEtcd = useDenialReason('members') === null
  return (
    <Menu
      label="Report"
      trigger={
        <Button icon="download">
          <span aria-live="polite">{feedback ?? 'Report'}</span>
        </Button>
      }
    >
      <MenuItem onSelect={copy} note="for a chat or a ticket">
        Copy as Markdown
      </MenuItem>
      {seesEtcd && (
        <>
          <MenuItem onSelect={() => download(endpointHref('report', of))} note="for your team">
            Download
          </MenuItem>
          <MenuItem
            onSelect={() => download(endpointHref('report', { ...of, mask: 'true' }))}
            note="to share in public"
          >
            Download with names masked
          </MenuItem>
        </>
      )}
    </Menu>
  )
}
