'use client'

import { endpointHref, type QueryParams } from '@/app/_client/api'
import { useRange } from '@/app/_client/range'
import { useHasKubernetes } from '@/app/_client/useContents'
import { Button } from '@/app/_ui/Button'
import { Menu, MenuItem, MenuLabel } from '@/app/_ui/Menu'
import { download } from '@/app/_ui/SaveButton'
import { presetNames, presets } from '@/lib/contract/plain'

const offered = [...presetNames.map((name) => [name]), ['rbac', 'secrets'] as const]

/** Downloads the change log. The server builds the file, so it has every matching change, not only the loaded ones. */
export function ExportMenu({ cluster, params }: { cluster: string; params: QueryParams<'changes'> }) {
  const hasKubernetes = useHasKubernetes(cluster)
  const range = useRange()
  const save = (query: QueryParams<'exportChanges'>) => download(endpointHref('exportChanges', { cluster, ...query }))
  return (
    <Menu label="Export" trigger={<Button icon="download">Export</Button>}>
      <MenuLabel>Current filters and time range</MenuLabel>
      <MenuItem onSelect={() => save({ ...params, format: 'csv' })}>Download CSV</MenuItem>
      <MenuItem onSelect={() => save({ ...params, format: 'ndjson' })}>Download NDJSON</MenuItem>
      <MenuItem note="CSV in a ZIP" onSelect={() => download(endpointHref('coverSheet', { cluster, ...params }))}>
        Download with cover sheet
      </MenuItem>
      {hasKubernetes && <MenuLabel>{range.isChosen ? 'This time range' : 'All recorded changes'}, as CSV</MenuLabel>}
      {hasKubernetes &&
        offered.map((preset) => (
          <MenuItem key={preset.join()} onSelect={() => save({ preset, ...(range.isChosen && range.params) })}>
            {preset.map((name) => presets[name].label).join(' and ')}
          </MenuItem>
        ))}
    </Menu>
  )
}
