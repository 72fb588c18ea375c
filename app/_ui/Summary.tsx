import { shortSummary } from '@/lib/format/shortSummary'
import { summaryParts } from '@/lib/format/summaryParts'

/** A one-line change summary. If the line is too long, the new value is truncated last, because it matters most. */
export function Summary({ text: whole }: { text: string }) {
  const text = shortSummary(whole)
  // Split at the arrow, so that the old value is truncated first. Do not split a list of changes, because truncating
  // its middle would pair an old value with the wrong new value.
  const at = text.includes(', ') ? -1 : text.lastIndexOf(' → ')
  const halves = at === -1 ? [text] : [text.slice(0, at), text.slice(at)]
  return (
    <span className="summary" title={whole}>
      {halves.map((half, index) => (
        <span key={index}>
          {summaryParts(half).map((part, i) => (part.strong ? <b key={i}>{part.text}</b> : part.text))}
        </span>
      ))}
    </span>
  )
}
