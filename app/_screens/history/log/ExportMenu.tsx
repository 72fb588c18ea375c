'use client'

import { endpointHref, type QueryParams } from '@/app/_client/api'
import { useHasKubernetes } from '@/app/_client/useContents'
import { Button } from '@/app/_ui/Button'
import { Menu, MenuItem, MenuLabel } from '@/app/_ui/Menu'
import { download } from '@/app/_ui/SaveButton'
import { presetNames, presets } from '@/lib/contract/plain'

/** Downloads the change log. The server builds the file, so it has every matching change, not only the loaded ones. */
export function ExportMenu({ cluster, params }: { cluster: string; params: QueryParams<'changes'> }) {
  const hasKubernetes = useHasKubernetes(cluster)
  const save = (query: QueryParams<'exportChanges'>) => download(endpointHref('exportChanges', { cluster, ...query }))
  return (
    <Menu label="Export" trigger={<Button icon="download">Export</Button>}>
      <MenuLabel>Current filters and time range</MenuLabel>
      <MenuItem onSelect={() => save({ ...params, format: 'csv' })}>Download CSV</MenuItem>
      <MenuItem onSelect={() => save({ ...params, format: 'ndjson' })}>Download NDJSON</MenuItem>
      {hasKubernetes && <MenuLabel>Last 7 days, as CSV</MenuLabel>}
      {hasKubernetes &&
        presetNames.map((preset) => (
          <MenuItem key={preset} onSelect={() => save({ preset, from: '-7d' })}>
            {presets[preset].label}
          </MenuItem>
        ))}
    </Menu>
  )
}
