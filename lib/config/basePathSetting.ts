import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { badSetting } from './badSetting'
import { readEnvFile } from './envFile'
import { type Environment, readText } from './environment'
import { isCheckout } from './installation'

/** ETCDSCOPE_BASE_PATH is a build option. This file is also bundled on its own, for the build scripts. */

const variable = 'ETCDSCOPE_BASE_PATH'

/**
 * These base paths are rejected, because they clash with routes. Requests may omit the base path, so with the base path
 * `/metrics`, a request for `/metrics` could mean either the home page or the metrics.
 */
const ambiguous = /^\/(api|c|_next|sign-in)(\/|$)|^\/(clusters|history|metrics|livez|readyz)$/

/** Returns a path such as `/etcdscope`, or an empty string for the root. */
export function parseBasePath(text: string, subject: string): string {
  const segments = text.split('/').filter((segment) => segment !== '')
  if (!segments.every((segment) => /^[\w-][\w.-]*$/.test(segment))) {
    throw badSetting(
      subject,
      `${subject} must have a path such as /etcdscope, with only letters, digits, "-", "_" and ".".`,
    )
  }
  const path = segments.map((segment) => `/${segment}`).join('')
  if (ambiguous.test(path))
    throw badSetting(subject, `${subject} cannot have the path ${path}, which etcdscope uses itself.`)
  return path
}

/** The value in the environment or in `.env`. Null if it is not set. */
export function requestedBasePath(env: Environment, cwd: string): string | null {
  const text = readText(readEnvFile(env, cwd).env, variable)
  return text === null ? null : parseBasePath(text, variable)
}

export function builtBasePath(projectDir: string): string {
  const manifest: { basePath?: string } = JSON.parse(
    readFileSync(join(projectDir, '.next/routes-manifest.json'), 'utf8'),
  )
  return manifest.basePath ?? ''
}

/** Throws BAD_SETTING if the settings expect another path than the web UI was built for. */
export function checkBasePath(built: string, requested: string | null, externalUrls: readonly string[]): void {
  const expectations = [
    ...externalUrls.map((url) => ({
      subject: 'externalUrl',
      value: url,
      path: new URL(url).pathname.replace(/\/+$/, ''),
    })),
    ...(requested === null ? [] : [{ subject: variable, value: requested || '/', path: requested }]),
  ]
  const wrong = expectations.find(({ path }) => path !== built)
  if (wrong === undefined) return
  const problem = `${wrong.subject} is ${wrong.value}, but the web UI was built for the path ${built || '/'}.`
  if (externalUrls.length > 1 && expectations.slice(0, externalUrls.length).some(({ path }) => path !== wrong.path)) {
    throw badSetting(wrong.subject, `${problem} All external URLs must have the same path.`)
  }
  const option = `${variable}=${wrong.path || '/'}`
  const fix = isCheckout
    ? `Run "${option} npm start" to rebuild it.`
    : `Build the image with "docker build --build-arg ${option} --file deploy/Dockerfile --tag etcdscope .", or the package with "${option} npm pack".`
  throw badSetting(wrong.subject, `${problem} ${fix}`)
}
