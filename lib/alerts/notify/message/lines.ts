export interface Link {
  readonly label: string
  readonly url: string
}

/** Labels and links stay apart from the text, so that a sender can mark them up without trusting that text. */
export interface Line {
  readonly label?: string | undefined
  readonly text: string
  readonly links?: readonly Link[]
}

interface Markup {
  text(text: string): string
  label(label: string): string
  link(link: Link): string
}

const plain: Markup = { text: (text) => text, label: (label) => label, link: ({ label, url }) => `${label}: ${url}` }

export function printLines(lines: readonly Line[], markup = plain): string {
  const partsOf = ({ label, text, links = [] }: Line) => [
    label && markup.label(`${label}:`),
    markup.text(text),
    ...links.map(markup.link),
  ]
  return lines.map((line) => partsOf(line).filter(Boolean).join(' ')).join('\n')
}
