'use client'

import { serverNowMs } from '../_client/serverClock'
import { Button, IconButton } from '../_ui/Button'
import { useChartScope } from './ChartScope'

/** Zooming out is always available. While zoomed in, the range can also be shifted and reset. */
export function ZoomButtons() {
  const { scale, isZoomed, zoomTo, zoomOut } = useChartScope()
  const { fromMs, toMs } = scale.span
  const shift = (byMs: number) => zoomTo({ fromMs: fromMs + byMs, toMs: toMs + byMs })
  const halfMs = (toMs - fromMs) / 2
  return (
    <span className="zoom-buttons">
      {isZoomed && (
        <>
          <IconButton icon="left" label="Move the range back" onClick={() => shift(-halfMs)} />
          <IconButton
            icon="right"
            label="Move the range forward"
            onClick={() => shift(Math.max(0, Math.min(halfMs, serverNowMs() - toMs)))}
          />
          <Button onClick={() => zoomTo(null)}>Reset zoom</Button>
        </>
      )}
      <IconButton icon="zoomOut" label="Zoom out" onClick={zoomOut} />
    </span>
  )
}
