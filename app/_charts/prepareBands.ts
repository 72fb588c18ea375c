import type { Band } from './Overlays'
import type { XScale } from './xScale'

/** Bands of the same tone that are closer than this are merged, to limit the number of DOM elements. */
const JOIN_PX = 2

/** Drops bands outside the plot and merges adjacent ones that would be indistinguishable. */
export function joinBands(bands: readonly Band[], scale: XScale, widthPx: number): readonly Band[] {
  const joined: Band[] = []
  for (const band of bands) {
    if (scale.positionOf(band.toMs) < 0 || scale.positionOf(band.fromMs) > 1) continue
    const last = joined[joined.length - 1]
    const apartPx =
      last === undefined ? Infinity : (scale.positionOf(band.fromMs) - scale.positionOf(last.toMs)) * widthPx
    if (last !== undefined && last.tone === band.tone && band.tone !== 'selected' && apartPx < JOIN_PX) {
      joined[joined.length - 1] = {
        ...last,
        toMs: Math.max(last.toMs, band.toMs),
        label: last.label === band.label ? last.label : undefined,
      }
    } else joined.push(band)
  }
  return joined
}
