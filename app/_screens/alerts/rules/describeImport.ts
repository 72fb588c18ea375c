import type { ResponseOf } from '@/lib/contract'

export type RuleImportResult = ResponseOf<'importAlertRules'>

export function describeImport(name: string, { created, changed, unchanged }: RuleImportResult): string {
  const listNames = (names: readonly string[]) => {
    const shown = names.slice(0, 3).join(', ')
    return names.length > 3 ? `${shown} and ${names.length - 3} more` : shown
  }
  const parts = [
    ...(created.length > 0 ? [`adds ${listNames(created)}`] : []),
    ...(changed.length > 0 ? [`changes ${listNames(changed)}`] : []),
    ...(unchanged.length > 0 ? [`leaves ${unchanged.length} as they are`] : []),
  ]
  return `${name} ${parts.join(', ') || 'contains no rules that can be imported'}.`
}
