import type { ReactNode } from 'react'
import { XAxisRow } from './XAxisRow'

export interface TracksProps {
  /** `<Lanes>` and `<Chart track={{title}}>` elements from top to bottom. Put causes above their effects. */
  readonly children: ReactNode
  /** An axis on top stays visible if the last track is below the fold. */
  readonly axis?: 'top' | 'bottom'
}

/** Stacks lanes and charts in one panel, with a shared x scale, label column and axis. */
export function Tracks({ children, axis = 'bottom' }: TracksProps) {
  const row = (
    <div className="tracks-axis">
      <XAxisRow />
    </div>
  )
  return (
    <div className="tracks">
      {axis === 'top' && row}
      {children}
      {axis === 'bottom' && row}
    </div>
  )
}
