'use client'

import { type FormEvent, useId, useState } from 'react'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import { Button } from '@/app/_ui/Button'
import { Folded, Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { parsePointInTime, parseTypedPointInTime, pointInTimeLabel, pointInTimeParam } from '../keys/pointInTime'
import { type CausePanelProps, NoCauseRows } from './CausePanel'

/** Ranks the changes around the time at which the user saw a failure, which Kubernetes may not report. */
export function WhatChangedPanel({ cluster, objectKey, point }: CausePanelProps) {
  const { nowMs } = useRange()
  const id = useId()
  const [since, setSince] = useUrlParam('since')
  const [typed, setTyped] = useState('')
  const [isInvalid, setInvalid] = useState(false)
  const input = since === null ? null : { cluster, key: objectKey, since, ...point }
  const query = useApi('explain', input, { refresh: { everyMs: 30_000 } })
  const submit = (event: FormEvent) => {
    event.preventDefault()
    const parsed = parseTypedPointInTime(typed || (point?.at ?? 'now'), nowMs)
    setInvalid(parsed === null)
    if (parsed !== null) setSince(pointInTimeParam(parsed))
  }
  return (
    <Folded value={since === null}>
      <Panel
        title="What changed?"
        note={
          since === null
            ? 'for a failure that Kubernetes does not report'
            : pointInTimeLabel(parsePointInTime(since), nowMs)
        }
      >
        <form className="since-form" onSubmit={submit}>
          <label htmlFor={id}>Failing since</label>
          <input
            id={id}
            className="text-field"
            placeholder="14:05, 30m or a revision"
            value={typed}
            aria-invalid={isInvalid}
            onChange={(event) => setTyped(event.target.value)}
          />
          <Button type="submit">Rank changes</Button>
          {since !== null && <Button onClick={() => setSince(null)}>Clear</Button>}
          {isInvalid && <span role="alert">Enter a time such as 14:05, a duration such as 30m, or a revision.</span>}
        </form>
        {since !== null &&
          (query.data === undefined ? (
            queryState(query, { failed: 'The changes could not be ranked' })
          ) : (
            <dl className="kv cause-rows">
              <NoCauseRows cluster={cluster} explanation={query.data} />
            </dl>
          ))}
      </Panel>
    </Folded>
  )
}
