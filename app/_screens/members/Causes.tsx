import { formatShare } from '@/app/_client/format'
import type { LeaderChange } from '@/lib/contract'

const titles: Readonly<Record<string, string>> = {
  unknown: 'No cause found',
  'graceful-stop': 'Graceful shutdown',
  'planned-move': 'Leadership transfer',
  freeze: 'Unresponsive leader',
  partition: 'Network partition',
  'wal-fsync': 'Slow WAL fsync',
  'backend-commit': 'Slow backend commit',
  'peer-round-trip': 'High peer latency',
  cpu: 'High CPU usage',
}

/** A cause's kind as a title: "Rolling restart". */
export function causeWords(kind: string): string {
  const words = kind.replaceAll('-', ' ')
  return titles[kind] ?? words.charAt(0).toUpperCase() + words.slice(1)
}

/** Likely causes in order, each with its evidence; the bar shows its strength. */
export function Causes({ causes }: { causes: LeaderChange['causes'] }) {
  if (causes.length === 0) return <p className="incident-none">This change was not analyzed</p>
  return (
    <ol className="incident-causes">
      {[...causes]
        .sort((a, b) => b.score - a.score)
        .map((cause) => (
          <li key={cause.kind}>
            <span className="bar" role="img" aria-label={`Evidence strength: ${formatShare(cause.score)}`}>
              <i style={{ width: `${Math.min(1, Math.max(0, cause.score)) * 100}%` }} />
            </span>
            <b>{causeWords(cause.kind)}</b>
            <p>{cause.evidence}</p>
          </li>
        ))}
    </ol>
  )
}
