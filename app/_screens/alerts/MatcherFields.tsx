import { Fragment, useId, useState } from 'react'
import { useClusters } from '@/app/_client/queries'
import { Button, IconButton } from '@/app/_ui/Button'
import { FieldError } from '@/app/_ui/FormParts'
import { Select } from '@/app/_ui/Select'
import type { LabelMatcher } from '@/lib/contract'
import { mistypedCluster } from './mistypedCluster'
import { useMatching } from './useMatching'

const ops = [
  { value: '=', label: 'is' },
  { value: '!=', label: 'is not' },
  { value: '=~', label: 'matches' },
  { value: '!~', label: 'does not match' },
] as const

export interface MatcherFieldsProps {
  readonly matchers: readonly LabelMatcher[]
  readonly onChange: (matchers: LabelMatcher[]) => void
  /** Returns the server's error for a field such as `matchers.0.value`. */
  readonly errorOf: (field: string) => string | null
  /** The number of matchers that the request has before these. */
  readonly offset?: number
}

export function MatcherFields({ matchers, onChange, errorOf, offset = 0 }: MatcherFieldsProps) {
  const clusters = useClusters().data?.map(({ name }) => name)
  const matching = useMatching()
  const clusterList = useId()
  const faults = matchers.map((matcher) => clusters && matching && mistypedCluster(matcher, clusters, matching))
  // A cluster can have been deleted since the save, which must not block the other fields.
  const [initial] = useState(matchers)
  const isTyped = ({ name, value }: LabelMatcher) => !initial.some((one) => one.name === name && one.value === value)
  const set = (index: number, part: Partial<LabelMatcher>) =>
    onChange(matchers.map((one, at) => (at === index ? { ...one, ...part } : one)))
  return (
    <div className="form-lines">
      {matchers.map((matcher, index) => (
        <Fragment key={index}>
          <div className="form-line">
            <input
              className="text-field mono"
              aria-label="Label"
              aria-invalid={errorOf(`matchers.${index + offset}.name`) !== null}
              placeholder="label"
              list="alert-label-names"
              value={matcher.name}
              onChange={(event) => set(index, { name: event.target.value })}
            />
            <Select label="Comparison" value={matcher.op} options={ops} onChange={(op) => set(index, { op })} />
            <input
              className="text-field mono"
              aria-label="Value"
              aria-invalid={errorOf(`matchers.${index + offset}.value`) !== null}
              ref={(input) => input?.setCustomValidity(isTyped(matcher) ? (faults[index] ?? '') : '')}
              list={matcher.name === 'cluster' ? clusterList : undefined}
              placeholder="value"
              value={matcher.value}
              onChange={(event) => set(index, { value: event.target.value })}
            />
            <IconButton
              icon="x"
              label={`Remove the line for ${matcher.name === '' ? 'no label' : matcher.name}`}
              onClick={() => onChange(matchers.filter((_one, at) => at !== index))}
            />
          </div>
          {faults[index] && <FieldError>{faults[index]}</FieldError>}
        </Fragment>
      ))}
      <datalist id={clusterList}>
        {clusters?.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <datalist id="alert-label-names">
        {['alertname', 'severity', 'cluster', 'member', 'namespace', 'name', 'resource', 'manager'].map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <Button icon="plus" onClick={() => onChange([...matchers, { name: '', op: '=', value: '' }])}>
        Add a label
      </Button>
    </div>
  )
}
