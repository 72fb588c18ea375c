/**
 * Parses user-entered resource names and key prefixes. A resource can be written as in kubectl, an API path, a manifest
 * or an error message. Only the syntax is checked here. lib/kubernetes resolves the names to kinds.
 */
import { unquoted } from '../json/jsonPath'

export interface ResourceSelector {
  /** The plural, kind or short name in lower case. `*` matches all resources. */
  readonly name: string
  /** The API group in lower case, without a version. Null matches every group. */
  readonly group: string | null
}

const version = /^v\d+(?:(?:alpha|beta)\d+)?$/
/** The built-in API groups whose names have no dot. Every other group name has one. */
const groupsWithoutDot = new Set(['apps', 'autoscaling', 'batch', 'core', 'extensions', 'policy'])
const validName = /^(?:\*|[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)$/
const validGroup = /^[a-z0-9](?:[-.a-z0-9]*[a-z0-9])?$/

/**
 * Accepts `Token`, `tokens`, `tokens.example.io`, `tokens.v1.example.io`, `example.io/tokens`, `example.io/v1/Token`,
 * `/apis/example.io/v1/tokens` and `example.io/v1, Kind=Token`. Returns null for anything else.
 */
export function parseResource(text: string): ResourceSelector | null {
  const input = unquoted(text).toLowerCase()
  const parts = input
    .replace(/^\/(?:apis?\/|(?=v\w+,))/, '')
    .replace(/,?\s+(?:kind|resource)\s*=\s*/, '/')
    .split('/')
    .filter((part) => !version.test(part))
  const [first = '', second] = parts
  if (parts.length > 2) return null
  if (second === undefined) {
    const dot = first.indexOf('.')
    return dot < 0 ? resourceOf(first, null) : resourceOf(first.slice(0, dot), first.slice(dot + 1))
  }
  // The first part is not a group, so the input is an object ("pod/web") or a subresource ("pods/log").
  if (!first.includes('.') && !groupsWithoutDot.has(first)) return null
  return resourceOf(second, first)
}

function resourceOf(name: string, written: string | null): ResourceSelector | null {
  const group = written === null ? null : withoutVersion(written)
  if (!validName.test(name) || (group !== null && !validGroup.test(group))) return null
  return { name, group: group === 'core' ? null : group }
}

/** Removes a leading version, such as `v1.` in `v1.example.io`. Returns null if nothing or only `*` remains. */
function withoutVersion(group: string): string | null {
  const parts = group.split('.')
  const rest = (version.test(parts[0] ?? '') ? parts.slice(1) : parts).join('.')
  return rest === '' || rest === '*' ? null : rest
}

/**
 * Removes quotes, leading slashes and trailing wildcards, so `/app/tokens/`, `app/tokens/*` and `"/app/tokens/**"` are
 * equivalent. An empty result matches every key. Returns null if there is a wildcard in the middle.
 */
export function parseKeyPrefix(text: string): string | null {
  const prefix = unquoted(text)
    .replace(/^\^/, '')
    .replace(/(?:\.?\*+)+$/, '')
    .replace(/^\/+/, '')
  return prefix.includes('*') ? null : prefix
}
