import type { ReactNode } from 'react'
import { XAxisRow } from './XAxisRow'

export interface TracksProps {
  /** `<Lanes>` and `<Chart track={{title}}>` elements from top to bottom. Put causes above their effects. */
  readonly children: ReactNode
  /** Set this to false if one of the children is a `TracksAxis`. */
  readonly hasAxis?: boolean
}

/** Stacks lanes and charts in one panel, with a shared x scale, label column and axis. */
export function Tracks({ children, hasAxis = true }: TracksProps) {
  return (
    <div className="tracks">
      {children}
      {hasAxis && <TracksAxis />}
    </div>
  )
}

export function TracksAxis() {
  return (
    <div className="tracks-axis">
      <XAxisRow />
    </div>
  )
}
