'use client'

import { Popover } from 'radix-ui'
import { useState } from 'react'
import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { Button, IconButton } from '@/app/_ui/Button'
import { Revision } from '@/app/_ui/Figures'
import { Icon } from '@/app/_ui/Icon'
import { PointInTimeMenu } from './PointInTimeMenu'
import { now, type PointInTime, pointInTimeLabel } from './pointInTime'
import { type SelectedPoint, useChangeStepper } from './useSelectedPoint'

/** Selects a point in history. Has buttons for the previous change, the next change and returning to now. */
export function PointInTimeControl({
  cluster,
  shown,
  prefix,
  showBackToNow = true,
}: {
  cluster: string
  shown: SelectedPoint
  prefix: string
  showBackToNow?: boolean
}) {
  const { nowMs } = useRange()
  const clusterInfo = useCluster(cluster).data
  const steps = useChangeStepper(cluster, shown, prefix)
  const [open, setOpen] = useState(false)
  const isNow = shown.point.kind === 'now'
  const choose = (point: PointInTime) => {
    setOpen(false)
    shown.set(point)
  }
  const under = prefix === '' ? '' : ' under the prefix'
  return (
    <div className="moment">
      {steps.note !== null && (
        <span className="dim" role="status">
          {steps.note}
        </span>
      )}
      {!isNow && showBackToNow && <Button onClick={() => choose(now)}>Back to now</Button>}
      {/* biome-ignore lint/a11y/useSemanticElements: a fieldset is for form controls */}
      <div className="moment-steps" role="group" aria-label="Moment">
        <IconButton
          icon="left"
          label={`Before the last change${under}`}
          disabled={shown.revision === null}
          onClick={() => steps.step('back')}
        />
        <Popover.Root open={open} onOpenChange={setOpen}>
          <Popover.Trigger asChild>
            <button type="button" className="moment-at" data-past={!isNow} suppressHydrationWarning>
              <Icon name="history" size={14} />
              <span suppressHydrationWarning>
                <PointInTimeLabel point={shown.point} nowMs={nowMs} />
              </span>
              <Icon name="down" size={14} />
            </button>
          </Popover.Trigger>
          <Popover.Portal>
            <Popover.Content
              className="menu moment-menu"
              align="end"
              sideOffset={4}
              collisionPadding={8}
              aria-label="Moment"
            >
              <PointInTimeMenu shown={shown} cluster={clusterInfo} onChoose={choose} />
            </Popover.Content>
          </Popover.Portal>
        </Popover.Root>
        <IconButton
          icon="right"
          label={`After the next change${under}`}
          disabled={isNow || shown.revision === null}
          onClick={() => steps.step('forward')}
        />
      </div>
    </div>
  )
}

function PointInTimeLabel({ point, nowMs }: { point: PointInTime; nowMs: number }) {
  if (point.kind !== 'revision') return pointInTimeLabel(point, nowMs)
  return (
    <>
      Revision <Revision value={point.revision} />
    </>
  )
}
