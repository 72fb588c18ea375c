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
