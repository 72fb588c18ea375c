'use client'

import { Button, IconButton } from '@/app/_ui/Button'
import { Select } from '@/app/_ui/Select'
import { Status } from '@/app/_ui/StatusMark'
import { comparisons, severities } from '@/lib/contract/plain'
import { type ParseResult, readDuration } from '@/lib/core/parse/quantity'
import { formatInterval } from '../channels/channelDraft'
import { freeSeverity, suggestedThreshold } from './draft'
import { type FieldProps, InlineValue } from './fields'
import { formatThreshold, parseThreshold } from './thresholdValue'

const comparisonLabels = {
  '>': 'above',
  '>=': 'at least',
  '<': 'below',
  '<=': 'at most',
  '==': 'exactly',
  '!=': 'not',
  any: 'any value',
}

/** Edits the thresholds, one line per severity: "is above 500 ms for 10 min then fire as warning". */
export function ThresholdFields({ draft, change, errorOf, unit, readOnly }: FieldProps & { unit: string }) {
  const { thresholds } = draft
  const isAny = draft.comparison === 'any'
  const offered = draft.measure.kind === 'promql' || isAny ? (['any', ...comparisons] as const) : comparisons
  const free = freeSeverity(draft)
  const set = (index: number, part: Partial<(typeof thresholds)[number]>) =>
    change({ thresholds: thresholds.map((one, at) => (at === index ? { ...one, ...part } : one)) })
  return thresholds.map((threshold, index) => (
    <div key={index} className="rule-line">
      {index === 0 ? 'is' : 'or is'}
      <Select
        label="Comparison"
        value={draft.comparison}
        options={offered.map((value) => ({ value, label: comparisonLabels[value] }))}
        onChange={(next) => change({ comparison: next })}
      />
      {!isAny && (
        <InlineValue
          widthCh={10}
          label="Threshold"
          value={threshold.value}
          textOf={(value) => formatThreshold(value, unit)}
          parse={(text) => readThreshold(text, unit)}
          invalid={errorOf(`thresholds.${index}.value`) !== null}
          onChange={(value) => set(index, { value })}
        />
      )}
      for
      <InlineValue
        widthCh={10}
        label="Pending period"
        value={threshold.forMs}
        textOf={formatInterval}
        parse={readPeriod}
        invalid={errorOf(`thresholds.${index}.forMs`) !== null}
        onChange={(forMs) => set(index, { forMs })}
      />
      then fire as
      <Select
        label="Severity"
        value={threshold.severity}
        options={severities.map((value) => ({ value, label: value }))}
        onChange={(next) => set(index, { severity: next })}
      />
      {(draft.measure.kind === 'promql' || threshold.keepFiringForMs !== undefined) && (
        <>
          and keep firing for
          <InlineValue
            widthCh={10}
            label="Keep firing period"
            value={threshold.keepFiringForMs ?? 0}
            textOf={formatInterval}
            parse={readPeriod}
            invalid={errorOf(`thresholds.${index}.keepFiringForMs`) !== null}
            onChange={(keepFiringForMs) => set(index, { keepFiringForMs })}
          />
        </>
      )}
      {draft.measure.kind === 'changes' &&
        draft.measure.by.includes('revision') &&
        threshold.forMs >= draft.measure.windowMs && (
          <Status tone="warn">A change leaves the window before this period ends, so it never fires.</Status>
        )}
      {index > 0 && !readOnly && (
        <IconButton
          icon="x"
          label={`Remove the threshold for ${threshold.severity}`}
          onClick={() => change({ thresholds: thresholds.filter((_one, at) => at !== index) })}
        />
      )}
      {index === thresholds.length - 1 && free !== null && !readOnly && (
        <Button
          icon="plus"
          onClick={() =>
            change({
              thresholds: [...thresholds, { ...threshold, severity: free, value: suggestedThreshold(draft, free) }],
            })
          }
        >
          {free}
        </Button>
      )}
    </div>
  ))
}

function readThreshold(text: string, unit: string): ParseResult<number> {
  const value = parseThreshold(text, unit)
  return value === null
    ? { fault: `Enter a number, such as ${formatThreshold(unit === 'ratio' ? 0.5 : 5, unit)}.` }
    : { value }
}

function readPeriod(text: string): ParseResult<number> {
  const read = readDuration(text)
  return 'fault' in read ? { fault: `This period ${read.fault}.` } : { value: Math.round(read.value) }
}
