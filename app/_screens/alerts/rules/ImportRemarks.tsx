import { useClusters } from '@/app/_client/queries'
import { Select } from '@/app/_ui/Select'
import type { RuleImportResult } from './describeImport'

interface ImportRemarksProps {
  readonly found: RuleImportResult
  readonly matchers: Readonly<Record<string, string>>
  readonly onMap: (matchers: Record<string, string>) => void
}

/** Lists what an import skips or adapts, and lets the user map the matchers of another installation. */
export function ImportRemarks({ found: { skipped, notes, unmatched }, matchers, onMap }: ImportRemarksProps) {
  const clusters = (useClusters().data ?? []).map(({ name }) => ({ value: `cluster="${name}"`, label: `Only ${name}` }))
  return (
    <ul className="import-remarks">
      {[...new Set([...Object.keys(matchers), ...unmatched])].sort().map((matcher) => (
        <li key={matcher}>
          <code>{matcher}</code> selects{' '}
          <Select
            label={`What ${matcher} selects`}
            value={(matchers[matcher] ?? matcher) || 'all'}
            options={[{ value: matcher, label: 'Nothing' }, { value: 'all', label: 'All clusters' }, ...clusters]}
            onChange={(value) => onMap({ ...matchers, [matcher]: value === 'all' ? '' : value })}
          />
        </li>
      ))}
      {skipped.map(({ name, reason }) => (
        <li key={`${name} ${reason}`}>
          <b>{name ?? 'A part of the file'} is not supported.</b> {reason}
        </li>
      ))}
      {notes.map((note) => (
        <li key={note}>{note}</li>
      ))}
    </ul>
  )
}
