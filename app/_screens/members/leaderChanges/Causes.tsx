import { formatShare, plural } from '@/app/_client/format'
import { WithCode } from '@/app/_ui/WithCode'
import type { LeaderChange } from '@/lib/contract'
import { likelyCauseLabel } from '@/lib/format/incident'
import { factsHeading } from '@/lib/format/incidentFacts'
import { causeTitle } from '@/lib/format/leaderChangeText'

/** Returns "Likely cause: Rolling restart", for a place that has no such heading. */
export const labelledCause = (cause: LeaderChange['causes'][number] | undefined) =>
  cause === undefined || cause.kind === 'unknown' ? causeTitle(cause) : `${likelyCauseLabel}: ${causeTitle(cause)}`

/** Lists the likely causes, strongest first, each with its evidence and a bar for its score. */
export function Causes({ causes }: { causes: LeaderChange['causes'] }) {
  if (causes.length === 0) return <p className="incident-none">This change was not analyzed</p>
  const sorted = causes.toSorted((a, b) => b.score - a.score)
  const weaker = sorted.slice(MAX_EXPANDED_CAUSES)
  return (
    <>
      <CauseList causes={sorted.slice(0, MAX_EXPANDED_CAUSES)} />
      {weaker.length > 0 && (
        <details>
          <summary className="link text-xs">{plural(weaker.length, 'weaker cause')}</summary>
          <CauseList causes={weaker} />
        </details>
      )}
    </>
  )
}

const MAX_EXPANDED_CAUSES = 2

function CauseList({ causes }: { causes: LeaderChange['causes'] }) {
  return (
    <ol className="incident-causes">
      {causes.map((cause) => (
        <li key={cause.kind}>
          <span className="bar" role="img" aria-label={`Evidence strength: ${formatShare(cause.score)}`}>
            <i style={{ width: `${Math.min(1, Math.max(0, cause.score)) * 100}%` }} />
          </span>
          <b>{causeTitle(cause)}</b>
          <p>
            <WithCode text={cause.check ? `${cause.evidence}. ${cause.check}` : cause.evidence} />
          </p>
          {cause.fact && (
            <p>
              {factsHeading}: {cause.fact.text}
            </p>
          )}
        </li>
      ))}
    </ol>
  )
}
