import { codeOf, kindCodes } from '../codes'
import type { SampleInput } from '../interfaces/samples'
import { encodeHistogram } from './histogram'
import type { ScrapedSample } from './scrape'

/** Splits a scraped sample into what identifies its series, and what is stored for each scrape. */

/** The metric, labels, kind and bounds, as the `series` table has them. */
export function seriesColumnsOf({ metric, labels, kind, histogram }: SampleInput) {
  return [metric, labelsText(labels), codeOf(kindCodes, kind), boundsText(histogram?.bounds ?? [])]
}

/** No other sample is stored. */
export const hasFiniteValue = ({ value }: SampleInput): boolean => Number.isFinite(value)

export function encoded({ value, spanMs, histogram }: SampleInput): ScrapedSample {
  return { value, spanMs, histogram: histogram === undefined ? null : encodeHistogram(histogram) }
}

/** Scrapes share their label objects, so their texts are cached. */
const labelTexts = new WeakMap<Readonly<Record<string, string>>, string>()

/** Sorts the labels by name, so that equal label sets produce equal texts. */
function labelsText(labels: Readonly<Record<string, string>>): string {
  const known = labelTexts.get(labels)
  if (known !== undefined) return known
  const text = JSON.stringify(Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1))))
  labelTexts.set(labels, text)
  return text
}

/** JSON cannot represent infinity, so it is stored as null. */
function boundsText(bounds: readonly number[]): string {
  return bounds.length === 0 ? '' : JSON.stringify(bounds.map((bound) => (Number.isFinite(bound) ? bound : null)))
}
