import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { readText } from '../readText'

/** Browser actions that fail unless a page of the manual, or its section with this heading, has their labels in bold. */
export function documentedSteps(page: Page, file: string, heading?: string) {
  const whole = readText(join(import.meta.dirname, '../../../docs', file))
  const steps = heading ? (whole.split(/^#+ /m).find((section) => section.startsWith(`${heading}\n`)) ?? '') : whole
  const unvisited = new Set([...steps.matchAll(/\*\*(.+?)\*\*/g)].map(([, text]) => text))
  const main = page.getByRole('main')

  function mentioned(text: string, markup: string): string {
    if (!steps.includes(markup + text + markup)) throw new Error(`${file} does not mention "${text}".`)
    return text
  }
  function label(text: string): string {
    unvisited.delete(text)
    return mentioned(text, '**')
  }
  return {
    label,
    /** A value that the reader types or looks for. */
    example: (text: string) => mentioned(text, '`'),
    navigate: (navigation: string, text: string) =>
      page
        .getByRole('navigation', { name: navigation })
        .getByRole('link', { name: label(text) })
        .click(),
    select: (text: string) =>
      main
        .getByRole('link', { name: label(text) })
        .or(main.getByRole('button', { name: text }))
        .first()
        .click(),
    checkAllVisited(): void {
      if (unvisited.size > 0) throw new Error(`These labels of ${file} were not visited: ${[...unvisited].join(', ')}.`)
    },
  }
}
