import { createRedactor } from '@/lib/applications'

/** What the default redactor stores of a value. */

export const fingerprintKey = Buffer.alloc(32, 7)
export const redactor = createRedactor({ prefixes: [], fingerprintKey })
const placeholder = /\[redacted, \d+ B, fingerprint [0-9a-f]{16}\]|redacted, \d+ B, fingerprint [0-9a-f]{16}/g

export function stored(value: string | object, key = '/app/a', by = redactor): Buffer {
  const bytes = Buffer.from(typeof value === 'string' || value instanceof Uint8Array ? value : JSON.stringify(value))
  return Buffer.from(by.redact(by.subjectOf(Buffer.from(key), bytes), bytes) ?? bytes)
}

/** Shows each placeholder as `%`. */
export const shown = (...input: Parameters<typeof stored>) => String(stored(...input)).replace(placeholder, '%')
