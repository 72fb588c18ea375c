import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { Capabilities, WebDriver } from 'selenium-webdriver'
import firefox from 'selenium-webdriver/firefox.js'
import http from 'selenium-webdriver/http/index.js'
import remote from 'selenium-webdriver/remote/index.js'
import { freePorts } from '../network/freePorts'
import { program } from '../processes/programs'

/**
 * Playwright drives only its own builds of Firefox and WebKit, so the installed ones are driven through WebDriver. Each
 * driver is given by its path, because Selenium would otherwise download one.
 */

export interface DrivenBrowser {
  readonly driver: WebDriver
  stop(): Promise<void>
}

export async function startFirefox(): Promise<DrivenBrowser> {
  const options = new firefox.Options()
    .setBinary(program('firefox'))
    .addArguments('--headless')
    // This stops background traffic. The tests use only IP addresses.
    .setPreference('network.dns.disabled', true)
  const driver = firefox.Driver.createSession(options, new firefox.ServiceBuilder(program('geckodriver')).build())
  await driver.getSession()
  return { driver, stop: () => driver.quit() }
}

/** WebKitGTK has no headless mode, so it gets a virtual display. */
export async function startWebKit(): Promise<DrivenBrowser> {
  const xvfb = spawn(program('Xvfb'), ['-displayfd', '1', '-screen', '0', '1600x1200x24'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  const [display] = await once(xvfb.stdout, 'data')
  const [port] = await freePorts(1)
  const service = new remote.DriverService(program('WebKitWebDriver'), {
    loopback: true,
    port,
    args: [`--port=${port}`],
    env: { ...process.env, DISPLAY: `:${String(display).trim()}` },
  })
  const stopPrograms = async () => {
    await service.kill()
    xvfb.kill()
  }
  try {
    const executor = new http.Executor(new http.HttpClient(await service.start()))
    const driver = WebDriver.createSession(executor, new Capabilities(), stopPrograms)
    await driver.getSession()
    return { driver, stop: () => driver.quit() }
  } catch (error) {
    await stopPrograms()
    throw error
  }
}
