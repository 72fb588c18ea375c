// @module-tag browser
import path from 'node:path'
import { build } from 'esbuild'
import { expect, it, onTestFinished } from 'vitest'
import { launchBrowser } from '../support/browser/browser'

it('copies text on a page that is served over plain HTTP', async () => {
  const entryPoints = [path.join(import.meta.dirname, '../../app/_client/copyText.ts')]
  const { outputFiles } = await build({ entryPoints, bundle: true, write: false, globalName: 'client' })
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  // The browser supplies this response itself, so no request leaves the machine.
  const body = `<button onclick="client.copyText('one\\ntwo')">Copy</button><textarea></textarea>`
  await page.route('**/*', (route) => route.fulfill({ contentType: 'text/html', body }))
  await page.goto('http://etcdscope.test/')
  await page.addScriptTag({ content: outputFiles[0].text })
  expect(await page.evaluate('navigator.clipboard')).toBeUndefined()
  await page.getByRole('button').click()
  await page.getByRole('textbox').press('ControlOrMeta+V')
  expect(await page.getByRole('textbox').inputValue()).toBe('one\ntwo')
})
