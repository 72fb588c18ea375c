import type { BacktestResponse } from '@/lib/contract'
import { figureText } from './figure'

interface OtherThresholdsProps {
  readonly rows: BacktestResponse['atThresholds']
  readonly present: number | null
  readonly unit: string
  readonly onChoose: ((value: number) => void) | null
  /** The length of the backtest range in days. */
  readonly days: number
}

/** Shows how often the rule would have fired with other values for its first threshold. */
export function OtherThresholds({ rows, present, unit, onChoose, days }: OtherThresholdsProps) {
  if (rows.length === 0) return null
  const most = Math.max(1, ...rows.map(({ firings }) => firings))
  const calm = calmThreshold(rows, present, days)
  return (
    <div className="other-thresholds">
      <h3>Other thresholds</h3>
      {calm !== null && onChoose !== null && (
        <button type="button" className="link" onClick={() => onChoose(calm)}>
          Fires at most twice a month: {figureText(calm, unit)}
        </button>
      )}
      <ul>
        {rows.map(({ value, firings }) => (
          <li key={value} aria-current={value === present}>
            <button type="button" disabled={onChoose === null} onClick={() => onChoose?.(value)}>
              <span className="num">
                {figureText(value, unit)}
                <span className="visually-hidden">: number of firings</span>
              </span>
              <span className="bar" aria-hidden="true">
                <i style={{ width: `${(firings / most) * 100}%` }} />
              </span>
              <span className="num">{firings}</span>
            </button>
          </li>
        ))}
      </ul>
    </div>
  )
}

const calmFirings = 2
const monthDays = 30

/**
 * If the rule fires more than twice a month, returns the nearest threshold at which it would not. Returns null for a
 * range shorter than `minDays`, which is not representative.
 */
export function calmThreshold(rows: OtherThresholdsProps['rows'], present: number | null, days: number): number | null {
  const most = (calmFirings * days) / monthDays
  const now = rows.find(({ value }) => value === present)
  if (present === null || now === undefined || days < leastDays || now.firings <= most) return null
  const calm = rows.filter(({ firings }) => firings <= most)
  const [nearest] = calm.sort((a, b) => Math.abs(a.value - present) - Math.abs(b.value - present))
  return nearest?.value ?? null
}
const leastDays = 7
