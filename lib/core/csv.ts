/**
 * Formats an RFC 4180 line without the line break. A cell that a spreadsheet could run as a formula gets a leading
 * apostrophe.
 */
export function csvLine(cells: readonly string[]): string {
  return cells
    .map((text) => {
      const safe = /^\s*[=+\-@＝＋－＠]/.test(text) && !/^-?\d+(\.\d+)?$/.test(text) ? `'${text}` : text
      return /[",\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe
    })
    .join(',')
}
