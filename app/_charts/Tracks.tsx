import type { ReactNode } from 'react'
import { XAxisRow } from './XAxisRow'

export interface TracksProps {
  /** `<Lanes>` and `<Chart track={{title}}>` elements from top to bottom. Put causes above their effects. */
  readonly children: ReactNode
}

/** Stacks lanes and charts in one panel, with a shared x scale, label column and bottom axis. */
export function Tracks({ children }: TracksProps) {
  return (
    <div className="tracks">
      {children}
      <div className="tracks-axis">
        <XAxisRow />
      </div>
    </div>
  )
}
