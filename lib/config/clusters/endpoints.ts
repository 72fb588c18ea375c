import { isIPv6 } from 'node:net'
import { badSetting } from '../badSetting'

const maxEndpoints = 32
const defaultPort = 2379

/**
 * Converts user-entered endpoints to `http://host:port` or `https://host:port`. It accepts `host`, `host:port` and
 * URLs, optionally quoted and separated by commas, semicolons or whitespace. It also accepts the output of `etcdctl
 * member list`. Errors name the setting `subject` and never quote a possible credential.
 */
export function normaliseEndpoints(subject: string, written: readonly string[], tlsGiven: boolean): string[] {
  const entries = written.flatMap(entriesOf)
  if (entries.length === 0) throw badSetting(subject, `${subject} contains no endpoints. Use host:port or a URL.`)
  const endpoints = [...new Set(entries.map((entry) => normaliseEndpoint(subject, entry, tlsGiven)))]
  if (endpoints.length > maxEndpoints) {
    throw badSetting(subject, `${subject} lists ${endpoints.length} endpoints. The maximum is ${maxEndpoints}.`)
  }
  if (new Set(endpoints.map((endpoint) => endpoint.startsWith('https:'))).size > 1) {
    throw badSetting(subject, `${subject} mixes http and https endpoints. Use the same scheme for all of them.`)
  }
  return endpoints
}

function entriesOf(text: string): string[] {
  const quotesAndSeparators = /[\s,;|"'`\u201c\u201d\u201e\u2018\u2019\u201a«»\u200b]+/
  return text.split(/[\r\n]+/).flatMap((line) => {
    const wanted = clientUrlsOf(line) ?? line
    return wanted.split(quotesAndSeparators).filter((entry) => entry !== '')
  })
}

/** Returns the client URLs in a line of `etcdctl member list`. A table border or header gives '', other text null. */
function clientUrlsOf(line: string): string | null {
  if (/^\s*\+[-+]+\+\s*$|^\s*\|\s*ID\s*\|/.test(line)) return ''
  const cells = line.includes('|') ? line.split('|').slice(1) : line.split(', ')
  const isMember = /^\s*[0-9a-f]{8,16}\s*$/.test(cells[0] ?? '') && /^\s*(un)?started\s*$/.test(cells[1] ?? '')
  return isMember ? (cells[4] ?? '') : null
}

function normaliseEndpoint(subject: string, entry: string, tlsGiven: boolean): string {
  const scheme = /^([a-z][a-z0-9+.-]*):\/\//i.exec(entry)?.[1]?.toLowerCase()
  if (scheme !== undefined && scheme !== 'http' && scheme !== 'https') {
    // These schemes usually mean kine, a partial etcd API. The error omits the address, which often contains a password.
    const instead = /^(unixs?|mysql|postgres(ql)?|sqlite3?|nats)$/.test(scheme)
      ? 'Clusters backed by kine, such as k3s, are recorded through the API server. Connect with a kubeconfig instead'
      : 'Use http or https'
    throw badSetting(subject, `${subject} has a ${scheme}:// address. ${instead}.`)
  }
  if (entry.includes('@')) {
    throw badSetting(
      subject,
      `${subject} has an endpoint that contains credentials. Set the user and password separately.`,
    )
  }
  const authority = entry.slice(scheme === undefined ? 0 : scheme.length + 3).replace(/\/+$/, '')
  if (isIPv6(authority)) {
    throw badSetting(subject, `${subject} has an IPv6 address without brackets; write it as [::1]:${defaultPort}.`)
  }
  // A query or fragment can contain a token, so the errors omit it.
  const shown = /^[\w.-]+(:\d*)?([/?#].*)?$/.test(authority) ? `"${entry.replace(/([?#]).+/, '$1…')}"` : 'an entry'
  const port = /:(\d+)$/.exec(authority)?.[1]
  const written = `${scheme ?? (tlsGiven ? 'https' : 'http')}://${authority}${port === undefined ? `:${defaultPort}` : ''}`
  const url = parseUrl(written)
  if (url !== null && (/[/?#]/.test(authority) || url.pathname !== '/')) {
    throw badSetting(subject, `${subject} has ${shown} with a path or query. Remove everything after the port.`)
  }
  if (url === null || url.hostname === '' || port === '0') {
    throw badSetting(subject, `${subject} has ${shown}, which is not host:port or a URL.`)
  }
  // The port is taken from the input, because `URL` drops an explicit `:80` or `:443`.
  return `${url.protocol}//${url.hostname}:${Number(port ?? defaultPort)}`
}

function parseUrl(text: string): URL | null {
  return URL.canParse(text) ? new URL(text) : null
}

/** Returns the base URL without a trailing slash or `/metrics`. It must be http or https and have no credentials. */
export function normaliseMetricsUrl(subject: string, written: string): string {
  const text = written.trim()
  const url = parseUrl(/^[\w.-]+:\d+(\/|$)/.test(text) ? `http://${text}` : text)
  if (url === null || (url.protocol !== 'http:' && url.protocol !== 'https:')) {
    throw badSetting(subject, `${subject} needs an http or https URL such as http://10.0.0.1:2381.`)
  }
  if (url.username !== '' || url.password !== '') {
    throw badSetting(subject, `${subject} has a URL that contains credentials, which is not supported.`)
  }
  return `${url.origin}${url.pathname}`.replace(/\/+$/, '').replace(/\/metrics$/, '')
}
