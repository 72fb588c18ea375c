/** Formats an RFC 4180 line without its line break. Cells that could run as formulas get a leading apostrophe. */
export function csvLine(cells: readonly string[]): string {
  return cells
    .map((text) => {
      const safe = /^\s*[=+\-@＝＋－＠]/.test(text) && !/^-?\d+(\.\d+)?$/.test(text) ? `'${text}` : text
      return /[",\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe
    })
    .join(',')
}
