import type { Span } from './field'
import { groupsCredentials, judgedName } from './fieldNames'
import { isCredential } from './values'

/** Finds the credentials in YAML that only the mappings around them name, as in `secrets:` with `stripe: x` below it. */

const groupHeader = /^[ -]{0,80}([\w.-]{1,100}):[ \t]{0,8}\r?$/gm
const entry =
  /^( {0,80})(- )?["']?([\w.-]{1,100})["']?:(?:[ \t]{0,8}\r?$|[ \t]{1,8}(?:"([^"\n]+)"|'([^'\n]+)'|([^\s"'[{|>&*!#]\S*)(?= {0,8}\r?$| {1,8}#)))/dgm

export function credentialsInYamlGroups(text: string): Span[] {
  if (!text.includes('\n') || !text.matchAll(groupHeader).some(([, name = '']) => groupsCredentials(name))) return []
  const spans: Span[] = []
  const around: { readonly indent: number; readonly name: string; isList: boolean }[] = []
  for (const match of text.matchAll(entry)) {
    const [, spaces = '', dash = '', name = ''] = match
    const indent = spaces.length + dash.length
    while ((around.at(-1)?.indent ?? -1) >= indent) around.pop()
    const parent = around.at(-1)
    if (parent !== undefined && dash !== '') parent.isList = true
    const span = match.indices?.slice(4).find((group) => group !== undefined)
    if (span === undefined) around.push({ indent, name, isList: false })
    else if (parent !== undefined) {
      const outer = around.findLast((one) => groupsCredentials(one.name))?.name ?? ''
      const judged = judgedName({ name, parent: parent.name, outer, isInElement: parent.isList, previous: [] }, true)
      if (judged !== name && isCredential(judged, text.slice(...span), 'text')) spans.push(span)
    }
  }
  return spans
}
