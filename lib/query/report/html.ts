/** Markup that `html` produced. It is inserted into other markup without being escaped again. */
export class Html {
  constructor(readonly text: string) {}
}

type Part = Html | string | number | null | readonly Part[]

/** Builds markup from a template. Every string in it is escaped, so recorded data stays text. */
export function html(template: TemplateStringsArray, ...parts: readonly Part[]): Html {
  return new Html(String.raw({ raw: template }, ...parts.map(markupOf)))
}

function markupOf(part: Part): string {
  if (part === null) return ''
  if (part instanceof Html) return part.text
  if (typeof part === 'object') return part.map(markupOf).join('')
  // Bidirectional control characters would reorder the text around them.
  return String(part)
    .replace(/[\u202a-\u202e\u2066-\u2069]/g, '\ufffd')
    .replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)
}

export function table(heads: readonly string[], rows: readonly (readonly Part[])[]): Html {
  return html`<table>
<thead><tr>${heads.map((head) => html`<th scope="col">${head}</th>`)}</tr></thead>
<tbody>${rows.map((cells) => html`<tr>${cells.map((cell) => html`<td>${cell}</td>`)}</tr>\n`)}</tbody>
</table>`
}

export const list = (heading: string, texts: readonly string[]) =>
  texts.length === 0 ? null : html`<h3>${heading}</h3><ul>${texts.map((text) => html`<li>${text}</li>`)}</ul>`

export const withCode = (text: string) =>
  text.split('`').map((part, at) => (at % 2 === 0 ? part : html`<code>${part}</code>`))
