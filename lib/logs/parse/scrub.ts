import type { JsonObject } from '../../core/json/jsonObject'
import { endOf } from '../../core/text/shortenError'

/** Keeps tokens, passwords, values and keys out of the text that is stored. Keys are stored only in their own field. */

/** A long text keeps this much of its start, and its end, where Go puts the reason for an error. */
const startLength = 600
const endLength = 200
/** The end of a longer text is dropped, because it is not searched for secrets. */
const maxSearchedLength = 4_800
const maxDetailLength = 200
export const maxDetails = 24
/** The line that a member logs at its start lists its settings. */
export const maxStartDetails = 64

const credentialName = '(?:password|passwd|passphrase|secret|token|credentials?|(?:api|access|secret|private)[-_]?key)'

const replacements: readonly (readonly [RegExp, string])[] = [
  // A request in protobuf's text format, or a Go struct. Its end cannot be found reliably, so the rest is removed.
  [/\b(header|put|txn|range|delete_range|authenticate|auth_\w{1,40}|compare):? ?[<{].*/s, '$1 …'],
  [/\b(key|range_end|value|val|path)(\\?["']: ?|: ?["[]|=).*/is, '$1 …'],
  [new RegExp(String.raw`\b(\w{0,40}${credentialName})(\\?["']? ?[:=] ?).*`, 'is'), '$1$2…'],
  // Prose can name a credential without a separator. Words such as "provider" in "token provider" are kept.
  [
    /\b([Tt]oken|[Pp]assword|[Ss]ecret) (?:["'][^"']*["']?|\S*[A-Z\d_]\S*|(?!provider|type|file)\S{3,}(?= (?:is|was|has)\b))/g,
    '$1 …',
  ],
  [/(?<=[?&])([\w.-]{1,40}=)[^\s&"']+/g, '$1…'],
  // A key names an object and its namespace, which not every reader of the log may see.
  [/(?<=^|[\s"'=(])(\/(?:registry|kubernetes\.io|openshift\.io)\/)[^\s"')]+/g, '$1…'],
  [/\b(environment variable \w{1,100}=).*/s, '$1…'],
  // bbolt prints keys in hex when it finds corruption.
  [/\(hex\)[0-9a-f]+/g, '…'],
  [/\b(deleting token|Bearer|Basic) \S+/g, '$1 …'],
  // etcd's simple tokens, and JSON Web Tokens.
  [/\b[A-Za-z]{16}\.\d+\b|\beyJ[\w.-]{10,}/g, '…'],
  [/(:\/\/)[^\s/]{1,4800}@/g, '$1…@'],
  // biome-ignore lint/suspicious/noControlCharactersInRegex: PostgreSQL rejects NUL, and terminals act on the others.
  [/[\u0000-\u001f\u007f-\u009f]/g, ' '],
]

const cutUrl = /(:\/\/)[^\s/]*$/

export const startOf = (text: string) => (text.length > startLength ? `${text.slice(0, startLength)}…` : text)

/** Most messages, errors and IDs repeat on line after line. */
const recent = new Map<string, string>()
const maxRecent = 100

/** `message` is the message of the line, if `text` is one of its fields. */
export function scrub(text: string, message = ''): string {
  // A URL at the cut is shortened, because the `@` that marks its password may be beyond the cut.
  let result = text.length > maxSearchedLength ? `${text.slice(0, maxSearchedLength).replace(cutUrl, '$1')}…` : text
  // The path of a discovery URL is the token that lets a member join the cluster.
  if (/discovery/i.test(result) || /discovery/i.test(message))
    result = result.replace(/(:\/\/[^\s/"]{1,300}\/|\/_etcd\/registry\/)[^\s")]+/g, '$1…')
  const known = recent.get(result)
  if (known !== undefined) return known
  const whole = replacements.reduce((rest, [pattern, replacement]) => rest.replace(pattern, replacement), result)
  const end = whole.endsWith('…') ? '' : ` ${endOf(whole, endLength - 2)}`
  const safe = (whole.length > startLength + endLength ? `${startOf(whole)}${end}` : whole)
    .trim()
    .replace(/\p{Cs}/gu, '')
  if (recent.size >= maxRecent) recent.clear()
  recent.set(result, safe)
  return safe
}

/** Scrubs text that is already stored. Earlier releases cut a detail first, which could leave the start of a password. */
export function rescrub(text: string, message?: string): string {
  const isCutInPassword = text.length === maxDetailLength && /:\/\/[^\s/:@[]*:(?!\d*(,|$))[^\s/@]*$/.test(text)
  const result = scrub(isCutInPassword ? text.replace(cutUrl, '$1…') : text, message)
  return result === text.trim() ? text : result
}

/** Removes quoted text, except addresses, from an unknown message, because Go logs keys and values in quotes. */
export const withoutQuoted = (text: string): string =>
  (text.length > maxSearchedLength ? `${text.slice(0, maxSearchedLength)}…` : text).replace(
    /"(?:[^"\\]|\\.?)*(?:"|$)/gs,
    (quoted) => (/^"(https?:\/\/|[\d.]+:\d+"$)/.test(quoted) ? quoted : '"…"'),
  )

/** The names of zap fields whose text describes etcd itself. The text of any other field is not stored. */
const harmlessName =
  /(^|-)(id|dir|path|urls?|address|addr|version|interval|timeout|duration|type|status|state|reason|size|index|term|hash|peers)$|^(name|from|rtt|server-name|dns-names|ip-addresses|round-tripper-name|initial-cluster|auto-compaction-\w+)$/
const secretName = /token|password|secret|key|value|discovery/i
/** Fields that are stored elsewhere, or that repeat on every line. */
const redundant = new Set(['ts', 'step_count', 'trace_id', 'expected-duration', 'git-sha'])

export function detailsOf(
  fields: JsonObject,
  message: string,
  omitted: ReadonlySet<string>,
  limit: number,
): Record<string, string> | undefined {
  const details: [string, string][] = []
  for (const name in fields) {
    const value = fields[name]
    if (omitted.has(name) || redundant.has(name) || secretName.test(name) || !/^[a-z][\w -]{0,50}$/i.test(name))
      continue
    // Skip 64-bit numbers, because JSON.parse has rounded them and they would be wrong.
    if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER) continue
    const text = Array.isArray(value) && value.every((one) => typeof one === 'string') ? value.join(', ') : value
    if (typeof text === 'number' || typeof text === 'boolean') details.push([name, String(text)])
    else if (typeof text === 'string' && text !== '' && harmlessName.test(name))
      details.push([name, scrub(text, message).slice(0, maxDetailLength)])
    if (details.length === limit) break
  }
  return details.length === 0 ? undefined : Object.fromEntries(details)
}
