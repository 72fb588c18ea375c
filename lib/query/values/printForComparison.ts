import { describeBinary, withBinaryDescribed } from '../../format/binaryData'
import { maxDumpBytes } from '../../kubernetes/decode/hexDump'
import { type PresentedValue, type PrintedValue, printValue } from '../../kubernetes/decode/presentValue'

/** Prints a value for a diff or for blame. Binary data that is left out is described, so that its changes still show. */
export function printForComparison(value: PresentedValue): PrintedValue {
  const printed = printValue(
    value.encoding === 'kubernetes' ? { ...value, object: withBinaryDescribed(value.object) } : value,
  )
  if (printed.language !== 'hex' || value.bytes.length <= maxDumpBytes) return printed
  return { ...printed, text: `${printed.text}${describeBinary(Buffer.from(value.bytes).toString('base64'))}\n` }
}

const maxSortedDepth = 32

/** Sorts the fields of printed JSON by moving its lines, because parsing it would round large numbers. */
export function withSortedFields(json: string, depth = 1): string {
  const [start, end] = [json.indexOf('\n') + 1, json.trimEnd().lastIndexOf('\n')]
  if (end < start || depth > maxSortedDepth) return json
  const members = json.slice(start, end).split(new RegExp(`,\n(?= {${2 * depth}}[^ ])`))
  if (json[start - 2] === '{') members.sort()
  return json.slice(0, start) + members.map((one) => withSortedFields(one, depth + 1)).join(',\n') + json.slice(end)
}
