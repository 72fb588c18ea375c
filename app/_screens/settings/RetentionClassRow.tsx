'use client'

import { Bytes, Count, Time } from '@/app/_ui/Figures'
import { ShareBar } from '@/app/_ui/QuotaBar'
import { Select } from '@/app/_ui/Select'
import type { RetentionPreview, RetentionResponse } from '@/lib/contract'
import {
  ageOptions,
  completeSince,
  formatRetentionAge,
  limitOf,
  optionValueOf,
  type RetentionClassInfo,
} from './prepareRetention'

export interface RetentionClassRowProps {
  readonly info: RetentionClassInfo
  readonly retention: RetentionResponse
  readonly totalBytes: number
  readonly keptMs: number | null
  /** The space that the edited policy would free in this class. Undefined until the preview of an edit has loaded. */
  readonly freed: RetentionPreview['classes'][number] | undefined
  /** Called with the new retention period, where null means forever. If this prop is null, the row is read-only. */
  readonly onChange: ((keptMs: number | null) => void) | null
}

export function RetentionClassRow({ info, retention, totalBytes, keptMs, freed, onChange }: RetentionClassRowProps) {
  const cost = retention.classes.find((each) => each.class === info.class)
  const since = completeSince(retention.horizons, info.class)
  return (
    <tr>
      <th scope="row">
        {info.title}
        <small>{info.what}</small>
      </th>
      <td data-label="Kept">
        {onChange === null ? (
          formatRetentionAge(keptMs)
        ) : (
          <Select
            label={`Keep ${info.title.toLowerCase()}`}
            value={optionValueOf(keptMs)}
            options={ageOptions(retention.policy[info.field])}
            onChange={(value) => onChange(limitOf(value))}
          />
        )}
      </td>
      <td className="num" data-label="Would free">
        {freed === undefined ? (
          ''
        ) : freed.changes === 0 ? (
          <span className="dim">nothing</span>
        ) : (
          <span>
            <Count value={freed.changes} />
            <small>
              <Bytes value={freed.bytes} />
            </small>
          </span>
        )}
      </td>
      <td className="num" data-label="Changes">
        <Count value={cost?.changes ?? null} />
      </td>
      <td className="num" data-label="Estimated size">
        <Bytes value={cost?.bytes ?? null} />
        <span className="retention-share">
          <ShareBar share={totalBytes === 0 ? 0 : (cost?.bytes ?? 0) / totalBytes} />
        </span>
      </td>
      <td className="retention-since" data-label="Complete since">
        {since !== null ? (
          <Time value={since} as="moment" />
        ) : cost?.oldest == null ? (
          <span className="dim">none recorded</span>
        ) : (
          <span>the start of recording</span>
        )}
      </td>
    </tr>
  )
}
