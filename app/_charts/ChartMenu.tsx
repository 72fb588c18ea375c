'use client'

import { type RefObject, useState } from 'react'
import { copyText } from '@/app/_client/copyText'
import { formatCount } from '../_client/format'
import { IconButton } from '../_ui/Button'
import { Menu, MenuItem } from '../_ui/Menu'
import { saveFile } from '../_ui/SaveButton'
import { ChartDialog } from './ChartDialog'
import type { ImageLegend } from './chartImage'
import { type ChartTable, tableCsv, tableJson } from './chartTable'

/** The row limit of the table dialog. The copied formats include every row. */
const ROWS_SHOWN = 500

interface ChartMenuProps {
  readonly label: string
  readonly table: () => ChartTable
  readonly legend: ImageLegend
  readonly plot: RefObject<HTMLElement | null>
}

/** A menu that copies a chart as an image, CSV or JSON, or shows its data as a table. */
export function ChartMenu({ label, table, legend, plot }: ChartMenuProps) {
  const [shown, setShown] = useState<ChartTable | null>(null)
  const copyImage = async () => {
    const chart = plot.current?.closest<HTMLElement>('.plot, .lanes, .heat') ?? plot.current
    if (chart === null) return
    const { imageOf } = await import('./chartImage')
    const image = imageOf(chart, label, legend)
    // If the clipboard is unavailable, as over plain HTTP, the image is downloaded instead.
    const item = typeof ClipboardItem === 'undefined' ? null : new ClipboardItem({ 'image/png': image })
    const copied = item === null ? Promise.reject(new Error('no clipboard')) : navigator.clipboard.write([item])
    await copied.catch(async () => saveFile(`${label}.png`, await image))
  }
  return (
    <>
      <Menu label={`Copy ${label}`} trigger={<IconButton icon="copy" label={`Copy: ${label}`} />}>
        <MenuItem onSelect={() => void copyImage()}>Copy as image</MenuItem>
        <MenuItem onSelect={() => copyText(tableCsv(table()))}>Copy as CSV</MenuItem>
        <MenuItem onSelect={() => copyText(tableJson(table()))}>Copy as JSON</MenuItem>
        <MenuItem onSelect={() => setShown(table())}>Show as a table</MenuItem>
      </Menu>
      {shown !== null && (
        <ChartDialog
          title={label}
          actions={
            shown.rows.length > ROWS_SHOWN && (
              <small>
                Newest {ROWS_SHOWN} of {formatCount(shown.rows.length)} rows
              </small>
            )
          }
          onClose={() => setShown(null)}
        >
          <Rows heads={shown.heads} rows={shown.rows.slice(-ROWS_SHOWN).reverse()} />
        </ChartDialog>
      )}
    </>
  )
}

function Rows({ heads, rows }: ChartTable) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it
    <div className="chart-table-rows" tabIndex={0}>
      <table className="plain-table">
        <thead>
          <tr>
            {heads.map((head) => (
              <th key={head} scope="col">
                {head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row.join(' ')}>
              {row.map((cell, column) => (
                <td key={heads[column]}>{cell ?? <span className="dim">No data</span>}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
