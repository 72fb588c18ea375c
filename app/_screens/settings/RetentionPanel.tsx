'use client'

import { useState } from 'react'
import { useDenialReason } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'
import { Button } from '@/app/_ui/Button'
import { Bytes } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { Select } from '@/app/_ui/Select'
import type { RetentionPolicy, RetentionResponse } from '@/lib/contract'
import { recommendedRetention } from '@/lib/contract/plain'
import { keepsAll, limitOf, optionValueOf, retentionClassInfos, samePolicy, sizeOptions } from './prepareRetention'
import { RetentionClassRow } from './RetentionClassRow'
import { SaveRetention } from './SaveRetention'

/** Edits the retention period of each class, and previews how much space the draft would free. */
export function RetentionPanel({ cluster, retention }: { cluster: string; retention: RetentionResponse }) {
  const [draft, setDraft] = useState<RetentionPolicy>(retention.policy)
  const refusal = useDenialReason('setRetention')
  const isReadOnly = retention.source === 'file' || refusal !== null
  const changed = !samePolicy(draft, retention.policy)
  const preview = useApi('previewRetention', changed ? { cluster, body: draft } : null, {
    placeholderData: (previous) => previous,
  })
  const freed = changed ? preview.data : undefined
  const total = retention.classes.reduce((sum, { bytes }) => sum + bytes, 0)
  return (
    <Panel
      title="Retention"
      note={noteOf(retention)}
      flush
      actions={
        !isReadOnly && keepsAll(draft) ? (
          <Button onClick={() => setDraft(recommendedRetention)}>Use the recommended policy</Button>
        ) : undefined
      }
      foot={
        isReadOnly ? (
          <p>{refusal ?? 'This policy is set in the configuration file.'}</p>
        ) : (
          <SaveRetention
            cluster={cluster}
            draft={draft}
            changed={changed}
            preview={preview}
            onDiscard={() => setDraft(retention.policy)}
          />
        )
      }
    >
      <table className="plain-table settings-table">
        <thead>
          <tr>
            <th scope="col">Class</th>
            <th scope="col">Kept</th>
            <th scope="col" className="num">
              Would free
            </th>
            <th scope="col" className="num">
              Changes
            </th>
            <th scope="col" className="num">
              Estimated size
            </th>
            <th scope="col" className="retention-since">
              Complete since
            </th>
          </tr>
        </thead>
        <tbody>
          {retentionClassInfos.map((info) => (
            <RetentionClassRow
              key={info.class}
              info={info}
              retention={retention}
              totalBytes={total}
              keptMs={draft[info.field]}
              freed={freed?.classes.find((each) => each.class === info.class)}
              onChange={isReadOnly ? null : (keptMs) => setDraft({ ...draft, [info.field]: keptMs })}
            />
          ))}
          <tr>
            <th scope="row">
              Database
              <small>above this size, the oldest changes are removed, by class from the top, unless kept forever</small>
            </th>
            <td data-label="At most">
              {isReadOnly ? (
                (sizeOptions(draft.maxDatabaseBytes).find(
                  ({ value }) => value === optionValueOf(draft.maxDatabaseBytes),
                )?.label ?? 'no limit')
              ) : (
                <Select
                  label="Maximum database size"
                  value={optionValueOf(draft.maxDatabaseBytes)}
                  options={sizeOptions(retention.policy.maxDatabaseBytes)}
                  onChange={(value) => setDraft({ ...draft, maxDatabaseBytes: limitOf(value) })}
                />
              )}
            </td>
            <td className="num" data-label="Would free" />
            <td className="num" data-label="Changes" />
            <td className="num" data-label="In use">
              <Bytes value={retention.usedBytes} />
            </td>
            <td className="retention-since" data-label="File">
              <span>
                file <Bytes value={retention.databaseBytes} />, of all clusters
              </span>
            </td>
          </tr>
        </tbody>
      </table>
    </Panel>
  )
}

function noteOf({ source, archived }: RetentionResponse): string {
  if (archived) return 'archived cluster: only this policy applies'
  if (source === 'file') return 'set in the configuration file'
  return source === 'screen' ? 'set here' : 'no policy: everything is kept'
}
