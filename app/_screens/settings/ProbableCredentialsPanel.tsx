'use client'

import { useState } from 'react'
import { formatCount } from '@/app/_client/format'
import { useApi } from '@/app/_client/useApi'
import { Button } from '@/app/_ui/Button'
import { CopyButton } from '@/app/_ui/CopyButton'
import { Count } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { FailedState, LoadingState } from '@/app/_ui/States'
import { suggestedRule } from './prepareRedaction'

/** Scans for values that look like credentials. It reads every current value, so it starts only on request. */
export function ProbableCredentialsPanel({ cluster }: { cluster: string }) {
  const [isRequested, setRequested] = useState(false)
  const { data, isError, error, refetch, isFetching } = useApi(
    'probableCredentials',
    { cluster },
    { staleTime: 'static', enabled: isRequested },
  )
  const hasItems = data !== undefined && data.items.length > 0
  return (
    <Panel
      title="Probable credentials"
      flush={hasItems}
      actions={
        <Button disabled={isFetching} onClick={() => (isRequested ? refetch() : setRequested(true))}>
          {data === undefined ? 'Scan' : 'Scan again'}
        </Button>
      }
      foot={
        data === undefined ? undefined : (
          <p>
            Checked {formatCount(data.checked)} current values.{' '}
            {data.truncated && 'The scan stopped at its limit, so there can be more. '}
            {hasItems &&
              'Add the rules under redact in the configuration file, with all paths in one list, and run etcdscope purge. A rule also removes harmless values at its path in other objects, so read the dry run first.'}
          </p>
        )
      }
    >
      {isError ? (
        <FailedState title="The scan failed" error={error} onRetry={refetch} />
      ) : data === undefined ? (
        isRequested ? (
          <LoadingState />
        ) : (
          <p>Finds fields such as DB_PASSWORD that are stored in clear text, and suggests a rule for each.</p>
        )
      ) : !hasItems ? (
        <p>No probable credential was found.</p>
      ) : (
        <table className="plain-table settings-table">
          <thead>
            <tr>
              <th scope="col">Rule to add</th>
              <th scope="col">Found in</th>
              <th scope="col" className="num">
                Keys
              </th>
            </tr>
          </thead>
          <tbody>
            {data.items.map((item) => {
              const rule = suggestedRule(item)
              return (
                <tr key={rule}>
                  <th scope="row">
                    <div className="redaction-rule">
                      <code>{rule}</code>
                      <CopyButton text={() => rule} label="Copy rule" />
                    </div>
                  </th>
                  <td data-label="Found in" className="redaction-meaning">
                    {item.examples.join(', ')}
                  </td>
                  <td className="num" data-label="Keys">
                    <Count value={item.keys} />
                  </td>
                </tr>
              )
            })}
          </tbody>
        </table>
      )}
    </Panel>
  )
}
