import type { EntryChange } from './prepareEntries'

const order = { replaced: 0, added: 1, removed: 2, unknown: 3, equal: 4 } as const

/** Lists the entries of a Secret with their length, their fingerprint and whether they changed. */
export function RedactedEntries({ entries }: { entries: readonly EntryChange[] }) {
  const sorted = [...entries].sort((a, b) => order[a.state] - order[b.state])
  return (
    <ul className="redacted-entries" aria-label="Secret entries">
      {sorted.map(({ name, before, after, state }) => (
        <li key={name} data-state={state}>
          <b className="mono">{name}</b>
          <span>{state}</span>
          <span className="mid">
            {state === 'replaced' && before !== null && (
              <>
                <span className="mono">{before}</span> →{' '}
              </>
            )}
            <span className="mono">{after ?? before}</span>
          </span>
        </li>
      ))}
    </ul>
  )
}
