'use client'

import { useVirtualizer } from '@tanstack/react-virtual'
import { type ReactNode, useRef } from 'react'

interface VirtualLinesProps {
  readonly count: number
  readonly linePx: number
  readonly label: string
  /** Renders one line. It must not depend on neighbouring lines, which may not be rendered. */
  readonly children: (index: number) => ReactNode
  readonly className?: string
}

/** Up to this many lines are rendered in full, so that page scrolling and the browser's search work as usual. */
const MAX_UNVIRTUALIZED_LINES = 400

/** Renders a short list of lines in full, and a long one as a virtualized scrolling region. */
export function VirtualLines(props: VirtualLinesProps) {
  if (props.count > MAX_UNVIRTUALIZED_LINES) return <Windowed {...props} />
  return (
    <div className={`lines ${props.className ?? ''}`}>
      {Array.from({ length: props.count }, (_, index) => (
        <div key={index}>{props.children(index)}</div>
      ))}
    </div>
  )
}

function Windowed({ count, linePx, label, children, className = '' }: VirtualLinesProps) {
  const scroller = useRef<HTMLElement>(null)
  const virtual = useVirtualizer({
    count,
    getScrollElement: () => scroller.current,
    estimateSize: () => linePx,
    overscan: 20,
    initialRect: { width: 1000, height: 700 },
  })
  return (
    <section
      ref={scroller}
      className={`lines lines-windowed ${className}`}
      // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard
      tabIndex={0}
      aria-label={label}
    >
      <div style={{ height: virtual.getTotalSize(), position: 'relative' }}>
        {virtual.getVirtualItems().map((item) => (
          <div
            key={item.key}
            ref={virtual.measureElement}
            data-index={item.index}
            className="lines-placed"
            style={{ transform: `translateY(${item.start}px)` }}
          >
            {children(item.index)}
          </div>
        ))}
      </div>
    </section>
  )
}
