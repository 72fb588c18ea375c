/**
 * The path under which the web UI is served, such as `/etcdscope`. It is empty at the root. Next.js inlines it into
 * everything that it builds (see next.config.js). In `dist`, it is empty except in the thread that serves requests.
 */
export let basePath = process.env.UI_BASE_PATH ?? ''

/** The web server calls this at startup, so that the API's links and redirects have the base path of the web UI. */
export function setBasePath(path: string): void {
  basePath = path
}

/** Adds the base path unless `path` already has it. This is unambiguous, because a base path never matches a route. */
export function withBasePath(path: string, base = basePath): string {
  return `${base}${withoutBasePath(path, base)}`
}

/** Removes the base path from a path that may have a query. Other paths are returned unchanged. */
export function withoutBasePath(path: string, base = basePath): string {
  if (base === '' || !path.startsWith(base)) return path
  const rest = path.slice(base.length)
  return rest.startsWith('/') ? rest : /^([?#]|$)/.test(rest) ? `/${rest}` : path
}

/** The absolute URL of a link. `externalUrl` already ends with the base path. */
export function externalHref(externalUrl: string, href: string): string {
  return `${externalUrl}${withoutBasePath(href)}`
}
