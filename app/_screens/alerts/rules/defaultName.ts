import type { AlertMeasure } from '@/lib/contract'
import { measureText } from './ruleText'
import { templateOf } from './templates'

/** Returns a valid, unused name for an unnamed rule. The name omits the threshold, which may be edited later. */
export function defaultName(measure: AlertMeasure, taken: readonly string[]): string {
  const subject = templateOf(measure)?.title ?? measureText(measure, '')
  const base =
    subject
      .replace(/[\s\p{Cc}]+/gu, ' ')
      .slice(0, 110)

      .trim() || 'Custom rule'
  let name = base
  for (let number = 2; taken.includes(name); number++) name = `${base} ${number}`
  return name
}
