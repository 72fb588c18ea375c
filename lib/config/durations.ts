import { readDuration } from '../core/parse/quantity'
import { badSetting } from './badSetting'

/** Parses a configured duration to milliseconds and checks its bounds. `where` returns its location for errors. */
export function boundedDurationMs(
  written: string,
  where: () => string,
  { min, max }: { readonly min: number; readonly max: number },
): number {
  const read = readDuration(written)
  if ('fault' in read) throw badSetting(where(), `${where()} ${read.fault}.`)
  const valueMs = Math.round(read.value)
  if (valueMs < min || valueMs > max) throw badSetting(where(), `${where()} must be between ${min}ms and ${max}ms.`)
  return valueMs
}
