'use client'

import { useApi } from '@/app/_client/useApi'
import { Count } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { FailedState, LoadingState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { RedactionRuleItem } from '@/lib/contract'
import { earlierCredentialsAdvice } from '@/lib/format/earlierCredentials'
import { describeDefaultRedaction, describeRedactionRule, unpurgedWarning } from './prepareRedaction'

/** Lists the redaction rules with the number of keys that each matches, so that a rule without matches stands out. */
export function RedactionPanel({ cluster }: { cluster: string }) {
  const { data, isError, error, refetch } = useApi('redaction', { cluster })
  const hasRules = data !== undefined && data.rules.length > 0
  return (
    <Panel
      title="Redaction"
      note="set in the configuration file"
      flush={hasRules}
      foot={
        hasRules ? (
          <p>
            {unpurgedWarning(data)} The counts can miss versions, and copies of a field. The dry run of etcdscope purge
            checks all of them. {describeDefaultRedaction(data)}
          </p>
        ) : undefined
      }
    >
      {data?.mayHaveEarlierCredentials && (
        <p className="redaction-advice">
          <StatusMark tone="warn" />
          <span>
            {earlierCredentialsAdvice.map((part, at) => (at % 2 === 0 ? part : <code key={part}>{part}</code>))}
          </span>
        </p>
      )}
      {data === undefined ? (
        isError ? (
          <FailedState title="The rules could not be loaded" error={error} onRetry={refetch} />
        ) : (
          <LoadingState />
        )
      ) : data.rules.length === 0 ? (
        <p>{describeDefaultRedaction(data)}</p>
      ) : (
        <table className="plain-table settings-table">
          <thead>
            <tr>
              <th scope="col">Rule</th>
              <th scope="col">Redacted</th>
              <th scope="col" className="num">
                Current keys
              </th>
              <th scope="col" className="num">
                Not purged
              </th>
            </tr>
          </thead>
          <tbody>
            {data.rules.map((rule, i) => (
              // The index is the key, because the same rule can appear twice.
              <RuleRow key={i} rule={rule} />
            ))}
          </tbody>
        </table>
      )}
    </Panel>
  )
}

function RuleRow({ rule }: { rule: RedactionRuleItem }) {
  const { keys, inClear, more, remark } = rule
  const atLeast = more ? 'at least ' : ''
  return (
    <tr>
      <th scope="row">
        <code>{rule.typed}</code>
        {remark !== null && (
          <small className="redaction-remark">
            <StatusMark tone="warn" /> {remark}
          </small>
        )}
      </th>
      <td data-label="Redacted" className="redaction-meaning">
        {describeRedactionRule(rule)}
      </td>
      <td className="num" data-label="Current keys">
        <span>
          {keys > 0 && atLeast}
          <Count value={keys} />
        </span>
      </td>
      <td className="num" data-label="Not purged">
        {inClear === 0 ? (
          <span className="dim">none found</span>
        ) : (
          <span>
            {atLeast}
            <Count value={inClear} /> {inClear === 1 ? 'version' : 'versions'}
          </span>
        )}
      </td>
    </tr>
  )
}
