'use client'

import { useState } from 'react'
import { formatCount } from '@/app/_client/format'
import { useApi } from '@/app/_client/useApi'
import { Button } from '@/app/_ui/Button'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import type { ChangeOperation } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { isKubernetesObject } from '@/lib/core/cluster/resourceLabel'
import { isMinor } from '@/lib/format/operationOrder'
import { ChangeSummary, OpMark } from '../change/ChangeParts'
import { FieldList } from '../change/FieldList'
import { formatChangeId, rowIdOf } from '../changeId'
import { objectTitle } from '../objectNames'

interface Props {
  readonly cluster: string
  readonly operation: ChangeOperation
}

/** The differences of all changes of an operation, the most important first. */
export function OperationDiff({ cluster, operation }: Props) {
  return (
    <Panel title="Changes" flush>
      {operation.changes === 0 && <p className="operation-more mid">It changed only Helm’s own records.</p>}
      <Page cluster={cluster} operation={operation} />
    </Panel>
  )
}

function Page({ cluster, operation }: Props) {
  const [isContinued, setContinued] = useState(false)
  const { id, items, changes, nextCursor } = operation
  return (
    <>
      {items.map((item) => (
        <Item key={rowIdOf(item.change)} cluster={cluster} item={item} />
      ))}
      {nextCursor !== null &&
        (isContinued ? (
          <LaterPage cluster={cluster} id={id} cursor={nextCursor} />
        ) : (
          <p className="operation-more">
            <Button onClick={() => setContinued(true)}>
              Show more ({formatCount(changes - Number(nextCursor))} left)
            </Button>
          </p>
        ))}
    </>
  )
}

function LaterPage({ cluster, id, cursor }: { cluster: string; id: string; cursor: string }) {
  const query = useApi('changeOperation', { cluster, id, cursor }, { refresh: { topic: 'recorded' } })
  if (query.data === undefined) return queryState(query, { failed: 'The other changes could not be loaded' })
  return <Page cluster={cluster} operation={query.data} />
}

function Item({ cluster, item: { change, diff } }: { cluster: string; item: ChangeOperation['items'][number] }) {
  const href = objectHref(cluster, change, { to: formatChangeId({ ...change, ordinal: 0 }, 0) })
  // A whole object or a new chart label would push the edits out of sight.
  const isShort = change.op === 'update' || !isKubernetesObject(change)
  const [isOpen, setOpen] = useState(diff !== null && isShort && !isMinor(change.grouping?.operation))
  return (
    <details className="operation-change" open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <OpMark op={change.op} /> <b>{objectTitle(change)}</b>{' '}
        <span className="mid">
          {change.grouping?.operation?.isHook && 'Hook: '}
          {!isOpen && <ChangeSummary change={change} />}
        </span>
      </summary>
      {isOpen && (
        <div>
          {diff !== null && <FieldList diff={diff} moreHref={href} />}
          <a className="link" href={href}>
            All versions
          </a>
        </div>
      )}
    </details>
  )
}
