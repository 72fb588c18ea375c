import { Bytes } from './Figures'

interface SecretEntriesProps {
  readonly entries: readonly { readonly name: string; readonly valueBytes: number; readonly fingerprint: string }[]
}

/** Lists the entries of a redacted Secret. Equal fingerprints mean equal values, even across Secrets. */
export function SecretEntries({ entries }: SecretEntriesProps) {
  if (entries.length === 0) return <p className="mid">The Secret has no entries.</p>
  return (
    <table className="plain-table" aria-label="Secret entries">
      <thead>
        <tr>
          <th>Entry</th>
          <th className="num">Size</th>
          <th>Fingerprint</th>
        </tr>
      </thead>
      <tbody>
        {entries.map(({ name, valueBytes, fingerprint }) => (
          <tr key={name}>
            <td className="mono">{name}</td>
            <td className="num">
              <Bytes value={valueBytes} />
            </td>
            <td className="mono">{fingerprint}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}
