'use client'

import { useEffect, useState } from 'react'
import { formatDuration } from '@/app/_client/format'
import { durationMs } from '@/app/_client/urlState'
import { Button, IconButton } from '@/app/_ui/Button'
import { Select } from '@/app/_ui/Select'
import { comparisons, severities } from '@/lib/contract/plain'
import { freeSeverity, suggestedThreshold } from './draft'
import { type FieldProps, InlineText } from './fields'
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
        <NumberInput
          key={unit}
          label="Threshold"
          value={threshold.value}
          textOf={(value) => formatThreshold(value, unit)}
          parse={(text) => parseThreshold(text, unit)}
          invalid={errorOf(`thresholds.${index}.value`) !== null}
          onChange={(value) => set(index, { value })}
        />
      )}
      for
      <NumberInput
        label="Pending period"
        value={threshold.forMs}
        textOf={formatPendingPeriod}
        parse={parsePendingPeriod}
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
          <NumberInput
            label="Keep firing period"
            value={threshold.keepFiringForMs ?? 0}
            textOf={formatPendingPeriod}
            parse={parsePendingPeriod}
            invalid={errorOf(`thresholds.${index}.keepFiringForMs`) !== null}
            onChange={(keepFiringForMs) => set(index, { keepFiringForMs })}
          />
        </>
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

function formatPendingPeriod(ms: number): string {
  return ms === 0 ? '0 s' : formatDuration(ms)
}

/** Parses a pending period such as "10 min", "1 h 30 min", "90s" or "0". */
function parsePendingPeriod(text: string): number | null {
  const parts = [...text.trim().matchAll(/(\d+)\s*(min|ms|s|m|h|days?|d)?\s*/gi)]
  if (parts.length === 0 || parts.map(([whole]) => whole).join('') !== text.trim()) return null
  let total = 0
  for (const [, amount = '', unit = 's'] of parts) {
    const short = { min: 'm', day: 'd', days: 'd' }[unit.toLowerCase()] ?? unit.toLowerCase()
    const ms = Number(amount) === 0 ? 0 : durationMs(`${amount}${short}`)
    if (ms === null) return null
    total += ms
  }
  return total
}

interface NumberInputProps {
  readonly label: string
  readonly value: number
  readonly textOf: (value: number) => string
  readonly parse: (text: string) => number | null
  readonly invalid: boolean
  readonly onChange: (value: number) => void
}

/** A text input for a number. Unparsable text stays in the field and does not change the value. */
function NumberInput({ label, value, textOf, parse, invalid, onChange }: NumberInputProps) {
  const [text, setText] = useState(() => textOf(value))
  const formatted = textOf(value)
  useEffect(() => {
    setText((typed) => (parse(typed) === value ? typed : formatted))
  }, [value, formatted])
  const isValid = parse(text) !== null
  return (
    <InlineText
      label={label}
      value={text}
      widthCh={10}
      invalid={invalid || !isValid}
      onChange={(next) => {
        setText(next)
        const amount = parse(next)
        if (amount !== null) onChange(amount)
      }}
    />
  )
}
