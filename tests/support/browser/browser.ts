import { type Browser, chromium, type Page } from 'playwright-core'
import { program } from '../processes/programs'

/** Starts the installed Chromium or Chrome with its background traffic turned off. */
export async function launchBrowser(): Promise<Browser> {
  const browser = await chromium.launch({
    executablePath: program('chromium'),
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  })
  // A busy machine can exceed Playwright's default timeout of 30 s. `newPage` also goes through `newContext`.
  const newContext = browser.newContext.bind(browser)
  browser.newContext = async (options) => {
    const context = await newContext(options)
    context.setDefaultTimeout(120_000)
    return context
  }
  return browser
}

/** Collects the console errors, uncaught errors and Content-Security-Policy violations of a page. */
export function watchErrors(page: Page): string[] {
  const errors: string[] = []
  page.on('console', (message) => {
    if (message.type() === 'error') errors.push(`console: ${message.text()}`)
  })
  page.on('pageerror', (error) => errors.push(`page: ${error.message}`))
  // A violation is not logged to the console if a script catches its error.
  void page.addInitScript(() =>
    document.addEventListener('securitypolicyviolation', (event) =>
      console.error(`${event.effectiveDirective} stopped ${event.blockedURI} in ${event.sourceFile}`),
    ),
  )
  return errors
}
