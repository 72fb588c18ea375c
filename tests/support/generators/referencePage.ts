/** Helpers for the tests that generate the pages in docs/reference. */

export const code = (text: unknown) => `\`${text}\``

export function markdownTable(headers: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return [line(headers), `|${'---|'.repeat(headers.length)}`, ...rows.map(line)].join('\n')
}

export function generatedNotice(test: string): string {
  return `<!-- Generated file. To update it, run: npx vitest run --project unit ${test} --update -->`
}
