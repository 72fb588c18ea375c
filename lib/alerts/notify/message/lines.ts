/** A link stays apart from prose, so that a sender can make it clickable without trusting the text around it. */
export interface Link {
  readonly label: string
  readonly url: string
}

export type Line = string | Link

export const isLink = (line: Line): line is Link => typeof line !== 'string'

export const plainText = (lines: readonly Line[]): string =>
  lines.map((line) => (isLink(line) ? `${line.label}: ${line.url}` : line)).join('\n')
