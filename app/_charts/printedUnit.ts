import { formatNumber, ratePeriod } from '../_client/format'

export interface PrintedUnit {
  /** For example "ms" or "MiB". Empty for counts. */
  readonly unit: string
  /** The divisor that converts a value to the printed unit, such as 0.001 from seconds to "ms". */
  readonly scale: number
}

/** Chooses an axis unit, such as MiB, from the largest value. Values are converted to it, so that ticks are round. */
export function printedUnit(unit: string, high: number, log = false): PrintedUnit {
  switch (unit) {
    case 'bytes':
    case 'bytes/s': {
      const power = Math.min(4, Math.max(0, Math.floor(Math.log2(Math.max(1, high)) / 10)))
      const name = ['B', 'KiB', 'MiB', 'GiB', 'TiB'][power] ?? 'B'
      return { unit: unit === 'bytes' ? name : `${name}/s`, scale: 1024 ** power }
    }
    case 'seconds':
      return high < 1 || (log && high < 100) ? { unit: 'ms', scale: 0.001 } : { unit: 's', scale: 1 }
    case '1/s': {
      const period = ratePeriod(high)
      return { unit: period.unit, scale: 1 / period.seconds }
    }
    case 'ratio':
      return { unit: '%', scale: 0.01 }
    default:
      return { unit: '', scale: 1 }
  }
}

/** Labels a tick whose value is in the printed unit. "10,000 ms" is too wide for the axis, so it becomes "10 s". */
export function tickLabel(value: number, unit: string): string {
  if (value === 0) return '0'
  if (unit === 'ms' && value >= 1000) return tickLabel(value / 1000, 's')
  return `${formatNumber(value)}${/^[/%]|^$/.test(unit) ? '' : ' '}${unit}`
}
