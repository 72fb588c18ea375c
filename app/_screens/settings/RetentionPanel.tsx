'use client'

import { useQueryClient } from '@tanstack/react-query'
import { request } from '@/app/_client/api'
import { useDenialReason } from '@/app/_client/session'
import { apiQuery, useApi } from '@/app/_client/useApi'
import { write } from '@/app/_client/write'
import { Button } from '@/app/_ui/Button'
import { Bytes } from '@/app/_ui/Figures'
import { Form } from '@/app/_ui/form/Form'
import { useDraftForm } from '@/app/_ui/form/useDraftForm'
import { Panel } from '@/app/_ui/Panel'
import { Select } from '@/app/_ui/Select'
import type { RetentionPolicy, RetentionResponse } from '@/lib/contract'
import { recommendedRetention } from '@/lib/contract/plain'
import { undecidedRetentionText } from '@/lib/format/undecidedRetention'
import { keepsAll, limitOf, optionValueOf, retentionClassInfos, sizeOptions } from './prepareRetention'
import { RetentionClassRow } from './RetentionClassRow'
import { SaveRetention } from './SaveRetention'

/** Edits the retention period of each class, and previews how much space the draft would free. */
export function RetentionPanel({ cluster, retention }: { cluster: string; retention: RetentionResponse }) {
  const client = useQueryClient()
  const form = useDraftForm<RetentionPolicy, RetentionResponse>({
    initial: retention.policy,
    stored: async () => (await request('retention', { cluster })).policy,
    send: (body) => write('setRetention', { cluster, body }),
    draftOf: ({ policy }) => policy,
    onSaved(response) {
      client.setQueryData(apiQuery('retention', { cluster }).queryKey, response)
      // Saving ends the notice that asks for a decision.
      void client.invalidateQueries({ queryKey: apiQuery('configuration', {}).queryKey })
    },
  })
  const { draft, change } = form
  const refusal = useDenialReason('setRetention')
  const isReadOnly = retention.source === 'file' || refusal !== null
  const changed = form.isChanged
  const preview = useApi('previewRetention', changed ? { cluster, body: draft } : null, {
    placeholderData: (previous) => previous,
  })
  const freed = changed ? preview.data : undefined
  const total = retention.classes.reduce((sum, { bytes }) => sum + bytes, 0)
  const { undecided, source } = retention
  const undecidedText = undecided.length === 0 ? null : undecidedRetentionText(undecided, source === 'file')
  return (
    <Panel
      title="Retention"
      note={noteOf(retention)}
      flush
      actions={
        !isReadOnly && keepsAll(draft) ? (
          <Button onClick={() => change(recommendedRetention)}>Use the recommended policy</Button>
        ) : undefined
      }
      foot={
        isReadOnly ? (
          <p>{undecidedText ?? refusal ?? 'This policy is set in the configuration file.'}</p>
        ) : (
          <SaveRetention form={form} preview={preview} undecidedText={undecidedText} />
        )
      }
    >
      <Form form={form} label="Retention" className="">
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
                onChange={isReadOnly ? null : (keptMs) => change({ [info.field]: keptMs })}
              />
            ))}
            <tr>
              <th scope="row">
                Database
                <small>
                  above this size, the oldest changes are removed, by class from the top, unless kept forever
                </small>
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
                    onChange={(value) => change({ maxDatabaseBytes: limitOf(value) })}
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
      </Form>
    </Panel>
  )
}

function noteOf({ source, archived }: RetentionResponse): string {
  if (archived) return 'archived cluster: only this policy applies'
  if (source === 'file') return 'set in the configuration file'
  return source === 'screen' ? 'set here' : 'no policy: everything is kept'
}
