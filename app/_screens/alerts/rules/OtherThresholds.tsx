import type { BacktestResponse } from '@/lib/contract'
import { formatThreshold } from './thresholdValue'

interface OtherThresholdsProps {
  readonly rows: BacktestResponse['atThresholds']
  readonly currentValue: number | null
  readonly unit: string
  readonly onChoose: ((value: number) => void) | null
  /** The length of the backtest range in days. */
  readonly days: number
}

/** Shows how often the rule would have fired with other values for its first threshold. */
export function OtherThresholds({ rows, currentValue, unit, onChoose, days }: OtherThresholdsProps) {
  if (rows.length === 0) return null
  const maxFirings = Math.max(1, ...rows.map(({ firings }) => firings))
  const quiet = quieterThreshold(rows, currentValue, days)
  return (
    <div className="other-thresholds">
      <h3>Other thresholds</h3>
      {quiet !== null && onChoose !== null && (
        <button type="button" className="link" onClick={() => onChoose(quiet)}>
          Fires at most twice a month: {formatThreshold(quiet, unit)}
        </button>
      )}
      <ul>
        {rows.map(({ value, firings }) => (
          <li key={value} aria-current={value === currentValue}>
            <button type="button" disabled={onChoose === null} onClick={() => onChoose?.(value)}>
              <span className="num">
                {formatThreshold(value, unit)}
                <span className="visually-hidden">: number of firings</span>
              </span>
              <span className="bar" aria-hidden="true">
                <i style={{ width: `${(firings / maxFirings) * 100}%` }} />
              </span>
              <span className="num">{firings}</span>
            </button>
          </li>
        ))}
      </ul>
    </div>
  )
}

const maxFiringsPerMonth = 2
const monthDays = 30

/**
 * Suggests the nearest threshold at which the rule fires at most twice a month. Returns null if the current threshold
 * already meets that limit, or if the range is shorter than `minDays` and therefore not representative.
 */
export function quieterThreshold(
  rows: OtherThresholdsProps['rows'],
  currentValue: number | null,
  days: number,
): number | null {
  const maxFirings = (maxFiringsPerMonth * days) / monthDays
  const currentRow = rows.find(({ value }) => value === currentValue)
  if (currentValue === null || currentRow === undefined || days < minDays || currentRow.firings <= maxFirings)
    return null
  const quiet = rows.filter(({ firings }) => firings <= maxFirings)
  const [nearest] = quiet.sort((a, b) => Math.abs(a.value - currentValue) - Math.abs(b.value - currentValue))
  return nearest?.value ?? null
}
const minDays = 7
