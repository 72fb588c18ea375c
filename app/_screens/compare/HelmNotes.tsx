import type { HelmPreview } from '@/lib/contract'
import { keptEditLines, keptHeading, unknownHeading, unknownLines } from '@/lib/format/helmPreview'

/** Lists what the diff of a Helm rollback does not show: the edits that stay, and what is unknown. */
export function HelmNotes({ helm }: { helm: HelmPreview }) {
  return (
    <>
      <Notes heading={keptHeading} lines={keptEditLines(helm)} />
      <Notes heading={unknownHeading} lines={unknownLines(helm)} />
    </>
  )
}

function Notes({ heading, lines }: { heading: string; lines: readonly string[] }) {
  if (lines.length === 0) return null
  return (
    <section className="roll-back-notes" aria-label={heading}>
      <h4>{heading}</h4>
      <ul>
        {lines.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </section>
  )
}
