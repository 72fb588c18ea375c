import { csvLine } from '../../core/text/csv'

/** The columns of an export of changes. docs/reference/auditing.md describes them. */
export const csvColumns = [
  ...['type', 'time', 'time_estimated', 'epoch', 'revision', 'operation', 'resource', 'namespace', 'name', 'summary'],
  ...['user', 'impersonated_user', 'client', 'confidence', 'candidates', 'field_manager', 'key', 'fields', 'note'],
] as const

/** The columns of an export of requests. */
export const requestColumns = [
  ...['type', 'time', 'user', 'impersonated_user', 'groups', 'verb', 'resource', 'namespace', 'name', 'status'],
  ...['address', 'forwarded_for', 'client', 'routine', 'audit_id', 'note'],
] as const

/** Excel needs the byte order mark to read UTF-8. */
const startOf = (columns: readonly string[]) => `\ufeff${csvLine(columns)}\r\n`

/** Every file with these columns begins with this. */
export const [csvStart, requestsCsvStart] = [startOf(csvColumns), startOf(requestColumns)]

/** Returns a function that formats a row. A file's header, warnings and totals are rows too, because CSV has no comments. */
export const rowOf =
  <Column extends string>(columns: readonly Column[]) =>
  (cells: Partial<Record<Column, string | null | undefined>>) =>
    `${csvLine(columns.map((column) => cells[column] ?? ''))}\r\n`
