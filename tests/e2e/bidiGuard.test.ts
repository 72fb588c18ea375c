// @module-tag browser
import path from 'node:path'
import { build } from 'esbuild'
import { expect, it, onTestFinished } from 'vitest'
import { launchBrowser } from '../support/browser/browser'

it('a right-to-left override does not reverse the text after it, even if the line was already measured', async () => {
  const entryPoints = [path.join(import.meta.dirname, '../../app/_client/guardBidi.ts')]
  const { outputFiles } = await build({ entryPoints, bundle: true, write: false, globalName: 'guard' })
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  await page.addScriptTag({ content: `${outputFiles[0].text}; guard.guardBidi()` })
  const shown = await page.evaluate(async (name) => {
    const [line, bold, field] = ['p', 'b', 'textarea'].map((tag) => document.createElement(tag))
    const after = new Text('created')
    line.title = bold.textContent = field.textContent = name
    line.append(bold, ' ', after)
    document.body.append(line, field)
    const leftOf = (index: number) => {
      const range = new Range()
      range.setStart(after, index)
      range.setEnd(after, index + 1)
      return range.getBoundingClientRect().left
    }
    const wasReversed = leftOf(0) > leftOf(6)
    await new Promise(requestAnimationFrame)
    const isReversed = leftOf(0) > leftOf(6)
    return { wasReversed, isReversed, text: line.textContent, title: line.title, field: field.textContent }
  }, 'on\u202ecall')
  expect(shown).toEqual({
    wasReversed: true,
    isReversed: false,
    text: 'on\\u{202e}call created',
    title: 'on\\u{202e}call',
    field: 'on\u202ecall',
  })
})
