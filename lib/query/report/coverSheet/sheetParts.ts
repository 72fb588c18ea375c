import { formatCount } from '../../../format/units'
import { type Html, html } from '../html'

/** The building blocks that the sections of a cover sheet share. */

export type Fact = readonly [label: string, value: Html | string]

/** A table of labels and values. */
export const facts = (rows: readonly (Fact | null)[]): Html =>
  html`<table class="facts">${rows.map((row) => row && html`<tr><th scope="row">${row[0]}</th><td>${row[1]}</td></tr>\n`)}</table>`

const maxLines = 20

/** Puts each text on a line, and says how many it leaves out. */
export function lines(texts: readonly string[]): Html {
  const more = texts.length > maxLines ? [`And ${formatCount(texts.length - maxLines)} more.`] : []
  return html`${[...texts.slice(0, maxLines), ...more].map((text) => html`<div>${text}</div>`)}`
}
