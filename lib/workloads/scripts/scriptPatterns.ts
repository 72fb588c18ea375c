import type { HealthScript } from '../../core/cluster/healthRule'
import { regexError } from '../../core/parse/linearRegex'

const globParts = /\\(.)|\[(!?)([^\]]+)\]|\W/g
const literal = (char: string) => char.replace(/\W/, '\\$&')

/** Converts a pattern of Argo CD, in which `*` also matches a slash, to a regular expression. Null if it is invalid. */
export function regexOfPattern(pattern: string): string | null {
  let depth = 0
  const source = pattern.replace(globParts, (char, escaped?: string, not?: string, set?: string) => {
    if (set !== undefined) return `[${not ? '^' : ''}${set.replace('^', '\\^')}]`
    depth += Number(char === '{') - Number(char === '}')
    return (
      { '*': '.*', '?': '.', '{': '(?:', '}': ')', '[': '[', ',': depth > 0 ? '|' : ',' }[char] ??
      literal(escaped ?? char)
    )
  })
  return regexError(source) === null ? source : null
}

export const isWildcard = (pattern: string) => /[*?[{]/.test(pattern)

/** The core group has no name, and only Kubernetes can use a group without a dot. */
const builtInKind =
  /^(\w+$|\w*\/|(networking|storage|rbac\.authorization|admissionregistration|scheduling|coordination|discovery|certificates|node)\.k8s\.io\/)/

/** Names the scripts that will never run. */
export function unusedScriptNotes(scripts: readonly HealthScript[]): string[] {
  return scripts.flatMap(({ pattern }) => {
    const start = `The Argo CD health check for ${pattern} will never run, because`
    if (isWildcard(pattern) && regexOfPattern(pattern) === null) return `${start} its pattern is invalid.`
    if (builtInKind.test(pattern)) return `${start} scripts apply only to custom resources.`
    return isWildcard(pattern) || pattern.split('/').length === 2 ? [] : `${start} its name is not GROUP/KIND.`
  })
}
