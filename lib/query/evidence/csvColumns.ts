import { csvLine } from '../../core/text/csv'

/** The columns of an export of changes. docs/reference/auditing.md describes them. */
export const csvColumns = [
  ...['type', 'time', 'time_estimated', 'epoch', 'revision', 'operation', 'resource', 'namespace', 'name', 'summary'],
  ...['user', 'impersonated_user', 'client', 'confidence', 'candidates', 'field_manager', 'key', 'fields', 'note'],
] as const

/** Every such file begins with this. Excel needs the byte order mark to read UTF-8. */
export const csvStart = `\ufeff${csvLine(csvColumns)}\r\n`
